#include "common/platform/json/json_split.h"

#include "common/platform/os/text_flaw.h"
#include "common/pure/base/text.h"

struct json_split json_split_begin(struct span text)
{
    return (struct json_split){.rest = text, .line = 1};
}

static bool is_blank(uint8_t c)
{
    return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

static void advance(struct json_split *split, size_t size)
{
    for (size_t i = 0; i < size; i++)
        split->line += split->rest.data[i] == '\n';
    split->rest = span_of(split->rest.data + size, split->rest.size - size);
}

/* Files that were joined with cat have a byte order mark each. */
static void skip_blanks(struct json_split *split)
{
    split->rest = text_without_mark(split->rest);
    while (split->rest.size > 0 && is_blank(split->rest.data[0])) {
        advance(split, 1);
        split->rest = text_without_mark(split->rest);
    }
}

/* Where the string that begins at `at` has its closing quote, or else its line ends. */
static size_t string_end(struct span text, size_t at)
{
    for (at++; at < text.size && text.data[at] != '"' && text.data[at] != '\n'; at++)
        at += text.data[at] == '\\' && at + 1 < text.size && text.data[at + 1] != '\n';
    return at;
}

/* Of an object or an array. In valid JSON, only ':', ',' and '[' stand before an inner object. */
static size_t nested_size(struct span text)
{
    size_t depth = 0, last = 0; /* the last byte that is not blank */
    bool is_new_line = false;

    for (size_t i = 0; i < text.size; i++) {
        const uint8_t c = text.data[i], before = text.data[last];
        if (is_blank(c)) {
            is_new_line = is_new_line || c == '\n';
            continue;
        }
        if (c == '{' && is_new_line && before != ':' && before != ',' && before != '[')
            break;
        if (c == '"')
            i = string_end(text, i);
        if (i == text.size)
            return i;
        /* A string that is not closed ends with its line, and may hide the line's last bracket. */
        is_new_line = text.data[i] == '\n';
        depth += is_new_line && (text.data[i - 1] == '{' || text.data[i - 1] == '[');
        depth += c == '{' || c == '[';
        if ((c == '}' || c == ']') && --depth == 0)
            return i + 1;
        last = i;
    }
    return last + 1;
}

/* Anything else ends with its line, or with its item of an array. */
static size_t other_size(struct span text, bool is_item)
{
    size_t i = 1;

    while (i < text.size && text.data[i] != '\n' &&
           !(is_item && (text.data[i] == ',' || text.data[i] == ']')))
        i++;
    return i;
}

/* True if the next byte is an array's own punctuation, which is then consumed. */
static bool take_punctuation(struct json_split *split)
{
    const uint8_t c = split->rest.data[0];

    if (split->place == JSON_SPLIT_OUTSIDE && c == '[')
        split->place = JSON_SPLIT_AFTER_BRACKET;
    else if (split->place == JSON_SPLIT_AFTER_ITEM && c == ',')
        split->place = JSON_SPLIT_AFTER_COMMA;
    else if (c == ']' &&
             (split->place == JSON_SPLIT_AFTER_ITEM || split->place == JSON_SPLIT_AFTER_BRACKET))
        split->place = JSON_SPLIT_OUTSIDE;
    else
        return false;
    advance(split, 1);
    return true;
}

static const char *flaw_of(const struct json_split *split)
{
    if (split->place == JSON_SPLIT_OUTSIDE)
        return nullptr;
    if (split->rest.size == 0)
        return "the array has no closing ']'; the text is cut off";
    if (text_flaw_of_space(split->rest) != nullptr)
        return text_flaw_of_space(split->rest);
    if (split->place == JSON_SPLIT_AFTER_ITEM &&
        (split->rest.data[0] == '/' || split->rest.data[0] == '#'))
        return "JSON has no comments";
    if (split->place == JSON_SPLIT_AFTER_ITEM)
        return "',' or ']' expected after an item of the array";
    return split->rest.data[0] == ']' ? "remove the comma before ']'" : nullptr;
}

bool json_split_next(struct json_split *split, struct json_part *ret_part)
{
    do
        skip_blanks(split);
    while (split->rest.size > 0 && take_punctuation(split));
    split->flaw = flaw_of(split);
    if (split->flaw != nullptr || split->rest.size == 0)
        return false;

    const bool is_item = split->place != JSON_SPLIT_OUTSIDE;
    const uint8_t first = split->rest.data[0];
    size_t size =
        first == '{' || first == '[' ? nested_size(split->rest) : other_size(split->rest, is_item);
    *ret_part = (struct json_part){span_of(split->rest.data, size), split->line};
    advance(split, size);
    if (is_item)
        split->place = JSON_SPLIT_AFTER_ITEM;
    return true;
}
