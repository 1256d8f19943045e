#include "common/platform/json/json_split.h"

#include "common/platform/json/json_input.h"
#include "common/pure/base/text.h"

static void advance(struct json_split *split, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        split->line += split->rest.data[i] == '\n';
        split->column = split->rest.data[i] == '\n' ? 0 : split->column + 1;
    }
    split->rest = span_of(split->rest.data + size, split->rest.size - size);
}

/* Files that were joined with cat have a byte order mark each. */
static void skip_blanks(struct json_split *split)
{
    while ((split->rest = text_without_mark(split->rest)).size > 0 && split->rest.data[0] != 0 &&
           strchr(" \t\r\n", split->rest.data[0]) != nullptr)
        advance(split, 1);
}

/* Passes this character if it comes next, and the blanks around it. */
static bool take(struct json_split *split, const char *character)
{
    skip_blanks(split);
    const bool is_next = span_begins_with_text(split->rest, character);
    advance(split, is_next);
    skip_blanks(split);
    return is_next;
}

/* Passes the brackets and commas before the next value. False: none follows. */
static bool find_value(struct json_split *split)
{
    if (split->is_in_array && take(split, ","))
        return true;
    if (split->is_in_array && !take(split, "]")) {
        (void)explain(&split->flaw, APM_ERR_BAD_INPUT,
                      "not JSON: line %d, column %d: ',' or ']' expected%s", split->line + 1,
                      split->column + 1, split->rest.size == 0 ? " near end of file" : "");
        return false;
    }
    do
        split->is_in_array = take(split, "[");
    while (split->is_in_array && take(split, "]"));
    return split->is_in_array || split->rest.size > 0;
}

/* `error` counts from the value's beginning, and `size` bytes were offered to the parser. */
static void refuse(struct json_split *split, json_error_t *error, size_t size)
{
    const bool is_first_line = error->line == 1;
    struct error_detail why;

    error->column += is_first_line ? split->column : 0;
    error->line += split->line;
    (void)json_input_refuse(error, &why);
    /* The limit may have cut a character of up to four bytes in two. */
    if (size < split->rest.size && (size_t)error->position + 4 > size)
        (void)explain(&split->flaw, APM_ERR_TOO_LARGE, "line %d: a value has more than 1 MiB",
                      split->line + 1);
    else if (is_first_line)
        split->flaw = why;
    else /* a line that lacks its end shows only in the next one */
        (void)explain(&split->flaw, APM_ERR_BAD_INPUT, "%s, in the value from line %d", why.text,
                      split->line + 1);
}

bool json_split_next(struct json_split *split, struct json_part *ret_part)
{
    json_error_t error;

    if (!find_value(split))
        return false;
    const size_t size = min_u64(split->rest.size, JSON_PART_BYTES_MAX);
    json_t *value = json_loadb(
        (const char *)split->rest.data, size,
        JSON_DISABLE_EOF_CHECK | JSON_DECODE_ANY | JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, &error);
    if (value != nullptr) {
        json_decref(value);
        *ret_part = (struct json_part){span_of(split->rest.data, (size_t)error.position),
                                       (uint64_t)split->line + 1};
        advance(split, ret_part->text.size);
        return true;
    }
    refuse(split, &error, size);
    return false;
}
