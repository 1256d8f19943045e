#include "common/platform/keys/token_json.h"

#include "common/pure/base/utf8.h"

#define DIGITS "0123456789"
#define BLANKS " \t\r\n"

/* ---- bytes ---- */

static void advance(struct span *rest, size_t size)
{
    *rest = span_of(rest->data + size, rest->size - size);
}

static bool is_next(const struct span *rest, const char *choices)
{
    return rest->size > 0 && rest->data[0] != 0 && strchr(choices, rest->data[0]) != nullptr;
}

static bool take(struct span *rest, const char *choices)
{
    if (!is_next(rest, choices))
        return false;
    advance(rest, 1);
    return true;
}

static size_t take_all(struct span *rest, const char *choices)
{
    size_t n = 0;

    while (take(rest, choices))
        n++;
    return n;
}

static bool take_after_blanks(struct span *rest, const char *choices)
{
    (void)take_all(rest, BLANKS);
    return take(rest, choices);
}

/* ---- single values; here and below, nullptr means that the text is no JSON ---- */

static bool take_escape(struct span *rest)
{
    if (!take(rest, "u"))
        return take(rest, "\"\\/bfnrt");
    for (int i = 0; i < 4; i++)
        if (!take(rest, DIGITS "abcdefABCDEF"))
            return false;
    return true;
}

static json_t *read_string(struct span *rest)
{
    const uint8_t *start = rest->data;

    if (!take(rest, "\""))
        return nullptr;
    while (!take(rest, "\"")) {
        const size_t size = rest->size > 0 ? utf8_sequence_size(*rest) : 0;
        if (size == 0 || rest->data[0] < ' ')
            return nullptr;
        if (!take(rest, "\\"))
            advance(rest, size);
        else if (!take_escape(rest))
            return nullptr;
    }
    json_t *value =
        json_loadb((const char *)start, (size_t)(rest->data - start), JSON_DECODE_ANY, nullptr);
    return value != nullptr ? value : json_null();
}

/* A number, true, false or null. */
static json_t *read_word(struct span *rest)
{
    struct span word = span_of(rest->data, 0);

    word.size = take_all(rest, DIGITS "+-.Eaeflnrstu");
    const char *text = (const char *)word.data;
    json_t *value = json_loadb(text, word.size, JSON_DECODE_ANY, nullptr);
    if (value != nullptr)
        return value;

    /* Only a number's size can be an excuse. RFC 8259, 6 has this grammar. */
    const size_t size = word.size;
    (void)take(&word, "-");
    if (!take(&word, "0") && take_all(&word, DIGITS) == 0)
        return nullptr;
    if (word.size == 0)
        return json_stringn(text, size);
    if (take(&word, ".") && take_all(&word, DIGITS) == 0)
        return nullptr;
    if (take(&word, "eE")) {
        (void)take(&word, "+-");
        if (take_all(&word, DIGITS) == 0)
            return nullptr;
    }
    return word.size == 0 ? json_null() : nullptr;
}

/* ---- lists and objects ---- */

static json_t *skip_nested(struct span *rest)
{
    size_t n_open = 0;

    do {
        if (is_next(rest, "\"")) {
            json_t *string = read_string(rest);
            if (string == nullptr)
                return nullptr;
            json_decref(string);
            continue;
        }
        if (rest->size == 0)
            return nullptr;
        n_open += is_next(rest, "[{");
        n_open -= is_next(rest, "]}");
        advance(rest, 1);
    } while (n_open > 0);
    return json_null();
}

static json_t *read_value(struct span *rest, uint32_t depth);

/* NOLINTNEXTLINE(misc-no-recursion): TOKEN_JSON_DEPTH_MAX bounds it */
static bool read_member(struct span *rest, uint32_t depth, json_t *object)
{
    (void)take_all(rest, BLANKS);
    json_t *name = read_string(rest);
    json_t *value =
        name != nullptr && take_after_blanks(rest, ":") ? read_value(rest, depth) : nullptr;
    const char *key = json_string_value(name);
    const bool is_json = value != nullptr;

    if (is_json && key != nullptr)
        (void)json_object_set(object, key,
                              json_object_get(object, key) == nullptr ? value : json_null());
    json_decref(name);
    json_decref(value);
    return is_json;
}

/* After the opening bracket. It takes the reference of the empty list or object. */
/* NOLINTNEXTLINE(misc-no-recursion): as above */
static json_t *read_items(struct span *rest, uint32_t depth, json_t *whole)
{
    const char *end = json_is_array(whole) ? "]" : "}";
    bool is_json;

    if (take_after_blanks(rest, end))
        return whole;
    do {
        is_json = json_is_array(whole) ? json_array_append_new(whole, read_value(rest, depth)) == 0
                                       : read_member(rest, depth, whole);
    } while (is_json && take_after_blanks(rest, ","));
    if (is_json && take(rest, end))
        return whole;
    json_decref(whole);
    return nullptr;
}

/* NOLINTNEXTLINE(misc-no-recursion): as above */
static json_t *read_value(struct span *rest, uint32_t depth)
{
    (void)take_all(rest, BLANKS);
    if (depth == TOKEN_JSON_DEPTH_MAX && is_next(rest, "[{"))
        return skip_nested(rest);
    if (take(rest, "["))
        return read_items(rest, depth + 1, json_array());
    if (take(rest, "{"))
        return read_items(rest, depth + 1, json_object());
    return is_next(rest, "\"") ? read_string(rest) : read_word(rest);
}

json_t *token_json_read(struct span text)
{
    json_t *json = read_value(&text, 0);

    (void)take_all(&text, BLANKS);
    if (json_is_object(json) && text.size == 0)
        return json;
    json_decref(json);
    return nullptr;
}
