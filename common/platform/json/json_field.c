#include "common/platform/json/json_field.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"

constexpr unsigned HEX_BYTES_MAX = 64;

bool json_field_text(const json_t *object, const char *name, char *ret_text, size_t capacity)
{
    const json_t *value = json_object_get(object, name);
    size_t size = json_string_length(value); /* 0 for what is no string */
    if (size == 0 || size >= capacity)
        return false;
    const char *text = json_string_value(value);
    if (strlen(text) != size)
        return false;
    memcpy(ret_text, text, size + 1);
    return true;
}

bool json_hex(const json_t *value, size_t size, void *ret_bytes)
{
    const char *text = json_string_value(value);
    return text != nullptr && json_string_length(value) == 2 * size &&
           hex_decode(text, size, ret_bytes);
}

bool json_field_hex(const json_t *object, const char *name, size_t size, void *ret_bytes)
{
    return json_hex(json_object_get(object, name), size, ret_bytes);
}

bool json_field_u64(const json_t *object, const char *name, uint64_t max, uint64_t *ret_value)
{
    const json_t *value = json_object_get(object, name);
    if (!json_is_integer(value) || json_integer_value(value) < 0)
        return false;
    uint64_t number = (uint64_t)json_integer_value(value);
    if (number > max)
        return false;
    *ret_value = number;
    return true;
}

bool json_field_port(const json_t *object, const char *name, uint16_t *ret_port)
{
    uint64_t port;
    if (!json_field_u64(object, name, UINT16_MAX, &port) || port == 0)
        return false;
    *ret_port = (uint16_t)port;
    return true;
}

json_t *json_of_hex(const void *bytes, size_t size)
{
    char text[2 * HEX_BYTES_MAX + 1];
    MUST(size <= HEX_BYTES_MAX);
    hex_encode(bytes, size, text);
    json_t *value = json_stringn(text, 2 * size);
    MUST(value != nullptr);
    return value;
}

json_t *json_of_span_hex(struct span bytes)
{
    char *text = mem_new(2 * bytes.size + 1, 1);

    hex_encode(bytes.data, bytes.size, text);
    json_t *value = json_stringn_nocheck(text, 2 * bytes.size);
    MUST(value != nullptr);
    free(text);
    return value;
}

void json_set(json_t *object, const char *name, json_t *value)
{
    MUST(json_object_set_new(object, name, value) == 0);
}

void json_set_u64(json_t *object, const char *name, uint64_t value)
{
    (void)json_object_set_new(object, name, json_integer((json_int_t)value));
}

struct span json_span(const json_t *value)
{
    return span_of(json_string_value(value), json_string_length(value));
}

uint64_t json_u64(const json_t *object, const char *name)
{
    json_int_t value = json_integer_value(json_object_get(object, name));
    return value > 0 ? (uint64_t)value : 0;
}

const char *json_text(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    return text != nullptr ? text : "";
}

bool json_flag(const json_t *object, const char *name)
{
    return json_is_true(json_object_get(object, name));
}

char *json_into_text(json_t *value, size_t flags)
{
    char *text = json_dumps(value, flags);

    MUST(text != nullptr);
    json_decref(value);
    return text;
}

json_t *json_words(const char *text)
{
    json_t *words = json_array();

    for (text += strspn(text, " "); *text != 0; text += strspn(text, " ")) {
        const size_t size = strcspn(text, " ");
        (void)json_array_append_new(words, json_stringn(text, size));
        text += size;
    }
    return words;
}
