#include "services/gateway/native/shape.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/pure/base/must.h"

constexpr unsigned PATH_BYTES = 128;
constexpr int NAME_SHOWN_MAX = 40;

struct check {
    const struct caller_grants *grants;
    bool is_foreign;
    struct error_detail detail; /* of the malformed value, or else of the first foreign name */
};

struct path {
    char text[PATH_BYTES];
};

__attribute__((format(printf, 3, 4))) static bool refuse(struct check *check, const char *path,
                                                         const char *format, ...)
{
    char *text = check->detail.text;
    int n = snprintf(text, sizeof(check->detail.text), "%s%s", path, path[0] != 0 ? ": " : "");
    va_list args;

    MUST(n >= 0 && (size_t)n < sizeof(check->detail.text));
    va_start(args, format);
    (void)vsnprintf(text + n, sizeof(check->detail.text) - (size_t)n, format, args);
    va_end(args);
    return false;
}

static struct path path_to(const char *path, const char *name)
{
    struct path longer;

    (void)snprintf(longer.text, sizeof(longer.text), "%.80s%s%.*s", path, path[0] != 0 ? "." : "",
                   NAME_SHOWN_MAX, name);
    return longer;
}

static bool is_within(const struct shape *shape, uint64_t n)
{
    return n >= shape->min && (shape->max == 0 || n <= shape->max);
}

static bool check_number(struct check *check, const struct shape *shape, const json_t *value,
                         const char *path)
{
    const json_int_t number = json_integer_value(value);
    const json_int_t least = shape->is_signed ? -(json_int_t)shape->max : (json_int_t)shape->min;

    if (json_is_integer(value) && number >= least &&
        (number < 0 || is_within(shape, (uint64_t)number)))
        return true;
    return refuse(check, path, "must be an integer from %lld to %llu", (long long)least,
                  (unsigned long long)shape->max);
}

static size_t count_characters(const char *text)
{
    size_t n = 0;

    for (; *text != 0; text++)
        n += ((unsigned char)*text & 0xc0) != 0x80;
    return n;
}

static bool is_choice(const struct shape *shape, const char *text)
{
    for (const char *const *choice = shape->choices; choice != nullptr && *choice != nullptr;
         choice++)
        if (strcmp(text, *choice) == 0)
            return true;
    return false;
}

static bool check_text(struct check *check, const struct shape *shape, const json_t *value,
                       const char *path)
{
    const char *text = json_string_value(value);

    if (text == nullptr)
        return refuse(check, path, "must be a string");
    if (strlen(text) != json_string_length(value))
        return refuse(check, path, "must not contain the character U+0000");
    if (is_choice(shape, text))
        return true;
    if (shape->choices != nullptr && shape->form == nullptr)
        return refuse(check, path, "must be one of the names in /v1/openapi.json, such as \"%s\"",
                      shape->choices[0]);
    if (shape->form != nullptr && shape->form->fits != nullptr && text[0] != 0 &&
        !shape->form->fits(text))
        return refuse(check, path, "must be %s", shape->form->words);
    if (!is_within(shape, count_characters(text)))
        return shape->min == shape->max
                   ? refuse(check, path, "must have %llu characters",
                            (unsigned long long)shape->min)
                   : refuse(check, path, "must have %llu to %llu characters",
                            (unsigned long long)shape->min, (unsigned long long)shape->max);
    if (shape->is_confined && !check->is_foreign && !caller_grants_cover(check->grants, text)) {
        check->is_foreign = true;
        (void)refuse(check, path, "this caller may only use names that begin with %s",
                     caller_grants_words(check->grants).text);
    }
    return true;
}

static bool check_value(struct check *check, const struct shape *shape, const json_t *value,
                        const char *path);

static bool check_array(struct check *check, const struct shape *shape, const json_t *value,
                        const char *path)
{
    if (!json_is_array(value) || !is_within(shape, json_array_size(value)))
        return refuse(check, path, "must be an array of %llu to %llu items",
                      (unsigned long long)shape->min, (unsigned long long)shape->max);
    for (size_t i = 0; i < json_array_size(value); i++) {
        struct path item;
        (void)snprintf(item.text, sizeof(item.text), "%.100s[%zu]", path, i);
        if (!check_value(check, shape->items, json_array_get(value, i), item.text))
            return false;
    }
    return true;
}

static const struct member *find_member(const struct shape *shape, const char *name)
{
    for (const struct member *member = shape->members; member->name != nullptr; member++)
        if (strcmp(member->name, name) == 0)
            return member;
    return nullptr;
}

static bool refuse_unknown(struct check *check, const struct shape *shape, const char *path)
{
    char names[160] = "";
    size_t size = 0;

    for (const struct member *member = shape->members; member->name != nullptr; member++) {
        int n = snprintf(names + size, sizeof(names) - size, "%s%s", size > 0 ? ", " : "",
                         member->name);
        MUST(n > 0 && size + (size_t)n < sizeof(names));
        size += (size_t)n;
    }
    return size == 0 ? refuse(check, path, "is not expected here, nor is anything else")
                     : refuse(check, path, "is unknown; expected are %s", names);
}

static bool check_members(struct check *check, const struct shape *shape, const json_t *object,
                          const char *path)
{
    const char *name;
    json_t *value;

    json_object_foreach((json_t *)(uintptr_t)object, name, value)
    {
        const struct member *member = find_member(shape, name);
        const struct path inner = path_to(path, name);
        if (member == nullptr)
            return refuse_unknown(check, shape, inner.text);
        if (member->excludes != nullptr && json_object_get(object, member->excludes) != nullptr)
            return refuse(check, inner.text, "give either this or %s", member->excludes);
        if (!check_value(check, member->shape, value, inner.text))
            return false;
    }
    for (const struct member *member = shape->members; member->name != nullptr; member++)
        if (member->is_required && json_object_get(object, member->name) == nullptr)
            return refuse(check, path_to(path, member->name).text, "is missing");
    return true;
}

static bool check_value(struct check *check, const struct shape *shape, const json_t *value,
                        const char *path)
{
    switch (shape->kind) {
    case SHAPE_NUMBER:
        return check_number(check, shape, value, path);
    case SHAPE_FLAG:
        return json_is_boolean(value) || refuse(check, path, "must be true or false");
    case SHAPE_TEXT:
        return check_text(check, shape, value, path);
    case SHAPE_ARRAY:
        return check_array(check, shape, value, path);
    case SHAPE_OBJECT:
        if (!json_is_object(value))
            return refuse(check, path, "must be an object");
        if (json_object_size(value) < shape->min)
            return refuse(check, path, "must not be empty");
        return shape->members == nullptr || check_members(check, shape, value, path);
    case SHAPE_ANY:
        break;
    }
    return true;
}

enum shape_verdict shape_check(const struct shape *shape, const json_t *value,
                               const struct caller_grants *grants, struct error_detail *ret_detail)
{
    struct check check = {.grants = grants};
    bool is_well_formed = check_value(&check, shape, value, "");

    if (is_well_formed && !check.is_foreign)
        return SHAPE_FITS;
    *ret_detail = check.detail;
    return is_well_formed ? SHAPE_FOREIGN : SHAPE_MALFORMED;
}

/* ---- queries ---- */

static json_t *split_at_commas(const char *text)
{
    json_t *items = json_array();

    for (const char *at = text; at != nullptr; at = *at == ',' ? at + 1 : nullptr) {
        size_t size = strcspn(at, ",");
        (void)json_array_append_new(items, json_stringn(at, size));
        at += size;
    }
    return items;
}

/* nullptr: it stays a text. */
static json_t *convert(const struct shape *shape, const char *text)
{
    size_t n_digits = strspn(text, "0123456789");

    if (shape->kind == SHAPE_NUMBER && n_digits > 0 && n_digits <= 18 && text[n_digits] == 0)
        return json_integer(strtoll(text, nullptr, 10));
    if (shape->kind == SHAPE_FLAG && (strcmp(text, "true") == 0 || strcmp(text, "false") == 0))
        return json_boolean(text[0] == 't');
    return shape->kind == SHAPE_ARRAY ? split_at_commas(text) : nullptr;
}

json_t *shape_read_query(const struct shape *shape, const json_t *query)
{
    json_t *input = json_deep_copy(query);

    for (const struct member *member = shape->members; member->name != nullptr; member++) {
        const char *text = json_string_value(json_object_get(query, member->name));
        json_t *value = text != nullptr ? convert(member->shape, text) : nullptr;
        if (value != nullptr)
            (void)json_object_set_new(input, member->name, value);
    }
    return input;
}
