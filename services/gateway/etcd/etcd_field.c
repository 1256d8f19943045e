#include "services/gateway/etcd/etcd_field.h"

#include <errno.h>
#include <sodium.h>
#include <stdlib.h>

#include "common/platform/json/json_split.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

struct etcd_block {
    struct etcd_block *next;
    max_align_t bytes[];
};

void etcd_fields_release(struct etcd_fields *fields)
{
    while (fields->blocks != NULL) {
        struct etcd_block *block = fields->blocks;
        fields->blocks = block->next;
        free(block);
    }
}

void *etcd_fields_new(struct etcd_fields *fields, size_t n, size_t size)
{
    MUST(size == 0 || n <= SIZE_MAX / 2 / size);
    struct etcd_block *block = mem_new(1, sizeof(*block) + n * size);

    block->next = fields->blocks;
    fields->blocks = block;
    return block->bytes;
}

bool etcd_fields_are_good(const struct etcd_fields *fields)
{
    return fields->error.kind == ETCD_OK;
}

void etcd_fields_fail(struct etcd_fields *fields, enum etcd_error_kind kind)
{
    if (etcd_fields_are_good(fields))
        (void)etcd_error_set(&fields->error, kind);
}

static void complain(struct etcd_fields *fields, const char *name, const char *expected)
{
    if (etcd_fields_are_good(fields))
        (void)etcd_error_explain(&fields->error, ETCD_MALFORMED, "\"%s\" must be %s", name,
                                 expected);
}

json_t *etcd_fields_split(struct etcd_fields *fields, struct span body, size_t n_max)
{
    struct json_split split = json_split_begin(body);
    json_t *messages = json_array();
    struct json_part part;

    while (etcd_fields_are_good(fields) && json_split_next(&split, &part)) {
        json_error_t why;
        json_t *message = json_loadb((const char *)part.text.data, part.text.size, 0, &why);
        if (!json_is_object(message))
            (void)etcd_error_explain(&fields->error, ETCD_MALFORMED,
                                     "the body must be JSON objects, one after the other");
        else if (json_array_size(messages) == n_max)
            (void)etcd_error_explain(&fields->error, ETCD_UNIMPLEMENTED,
                                     "one request can carry at most %zu messages", n_max);
        (void)json_array_append_new(messages, message);
    }
    if (split.flaw != NULL && etcd_fields_are_good(fields))
        (void)etcd_error_explain(&fields->error, ETCD_MALFORMED, "%s", split.flaw);
    if (!etcd_fields_are_good(fields))
        (void)json_array_clear(messages);
    return messages;
}

static const json_t *find(const struct etcd_fields *fields, const json_t *object, const char *name)
{
    const json_t *value = json_object_get(object, name);
    char camel[32];
    size_t size = 0;

    if (value == NULL && strchr(name, '_') != NULL) {
        MUST(strlen(name) < sizeof(camel));
        for (const char *at = name; *at != 0; at++)
            if (*at != '_')
                camel[size++] = (char)(at > name && at[-1] == '_' ? *at - 'a' + 'A' : *at);
        value = json_object_getn(object, camel, size);
    }
    return json_is_null(value) || !etcd_fields_are_good(fields) ? NULL : value;
}

struct span etcd_field_bytes(struct etcd_fields *fields, const json_t *object, const char *name)
{
    const json_t *value = find(fields, object, name);
    size_t length = json_string_length(value), size = 0;

    if (value == NULL)
        return span_of("", 0);
    uint8_t *bytes = etcd_fields_new(fields, length / 4 * 3 + 1, 1);
    if (!json_is_string(value) ||
        sodium_base642bin(bytes, length / 4 * 3, json_string_value(value), length, "\r\n", &size,
                          NULL, sodium_base64_VARIANT_ORIGINAL) != 0) {
        complain(fields, name, "a string of base64, with padding");
        size = 0;
    }
    return span_of(bytes, size);
}

static bool read_decimal(const char *text, int64_t *ret_number)
{
    const char *digits = text + (text[0] == '-');

    if (digits[0] == 0 || digits[strspn(digits, "0123456789")] != 0)
        return false;
    errno = 0;
    long long number = strtoll(text, NULL, 10);
    if (errno != 0)
        return false;
    *ret_number = number;
    return true;
}

int64_t etcd_field_number(struct etcd_fields *fields, const json_t *object, const char *name)
{
    const json_t *value = find(fields, object, name);
    int64_t number = json_integer_value(value);

    if (value != NULL && !json_is_integer(value) &&
        !(json_is_string(value) && read_decimal(json_string_value(value), &number)))
        complain(fields, name, "an integer of 64 bits, or a string of one");
    return number;
}

bool etcd_field_flag(struct etcd_fields *fields, const json_t *object, const char *name)
{
    const json_t *value = find(fields, object, name);

    if (value != NULL && !json_is_boolean(value))
        complain(fields, name, "true or false");
    return json_is_true(value);
}

const json_t *etcd_field_of_type(struct etcd_fields *fields, const json_t *object, const char *name,
                                 json_type type)
{
    const json_t *value = find(fields, object, name);

    if (value == NULL || json_typeof(value) == type)
        return value;
    complain(fields, name,
             type == JSON_OBJECT ? "an object" : (type == JSON_ARRAY ? "an array" : "a string"));
    return NULL;
}

unsigned etcd_item_choice(struct etcd_fields *fields, const json_t *item, const char *name,
                          const char *const *choices)
{
    char expected[80] = "one of";

    if (item == NULL)
        return 0;
    for (unsigned i = 0; choices[i] != NULL; i++)
        if ((json_is_integer(item) && json_integer_value(item) == i) ||
            (json_is_string(item) && strcmp(json_string_value(item), choices[i]) == 0))
            return i;
    for (size_t i = 0, size = strlen(expected); choices[i] != NULL; i++, size = strlen(expected))
        (void)snprintf(expected + size, sizeof(expected) - size, " %s", choices[i]);
    complain(fields, name, expected);
    return 0;
}

unsigned etcd_field_choice(struct etcd_fields *fields, const json_t *object, const char *name,
                           const char *const *choices)
{
    return etcd_item_choice(fields, find(fields, object, name), name, choices);
}
