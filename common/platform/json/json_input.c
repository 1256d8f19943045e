#include "common/platform/json/json_input.h"

#include <inttypes.h>

#include "common/platform/os/text_file.h"
#include "common/pure/base/must.h"
#include "common/pure/base/text.h"

/* From here on, different integers are the same double. */
#define EXACT_LIMIT 9007199254740992.0

static bool is_whole(const json_t *value)
{
    const double real = json_real_value(value);

    return json_is_real(value) && real > -EXACT_LIMIT && real < EXACT_LIMIT &&
           !__builtin_islessgreater(real, (double)(json_int_t)real);
}

/* Returns a new reference to the value, or to the integer that replaces it. */
/* NOLINTNEXTLINE(misc-no-recursion): jansson's parser limits the depth */
static json_t *with_integers(json_t *value)
{
    if (is_whole(value))
        return json_integer((json_int_t)json_real_value(value));
    for (size_t i = 0; i < json_array_size(value); i++)
        MUST(json_array_set_new(value, i, with_integers(json_array_get(value, i))) == 0);
    for (void *at = json_object_iter(value); at != NULL; at = json_object_iter_next(value, at))
        MUST(json_object_iter_set_new(value, at, with_integers(json_object_iter_value(at))) == 0);
    return json_incref(value);
}

static bool has(const char *text, const char *part)
{
    return strstr(text, part) != NULL;
}

/* Words or a quoting mark before the value, or anything but another value after it. */
static bool has_text_around(struct span text, const char *error)
{
    size_t at = 0;

    while (at + 1 < text.size && text.data[at] <= ' ')
        at++;
    const char first = text_lower((char)text.data[at]);
    return (first >= 'a' && first <= 'z') || has(error, "near '>'") ||
           (has(error, "end of file expected") && !has(error, "near '{'") &&
            !has(error, "near '}'") && !has(error, "near ']'") && !has(error, "near ','"));
}

/* jansson's text ends with the token at which it stopped: "invalid token near '/'". */
static const char *likely_cause(struct span text, const char *error)
{
    if (memmem(text.data, text.size, "-----BEGIN ", strlen("-----BEGIN ")) != NULL)
        return "; this looks like a PEM file";
    if (has(error, "near '`'"))
        return "; remove the Markdown fence";
    if (has(error, "near '/'") || has(error, "near '#'"))
        return "; JSON has no comments";
    if (has(error, "near '''") || has(error, "near '\xe2\x80\x9c") ||
        has(error, "near '\xe2\x80\x9d") || has(error, "near '\xe2\x80\x9e"))
        return "; strings need plain double quotes";
    if (has(error, "near '\xc2\xa0"))
        return "; replace the no-break spaces by plain ones";
    if (has(error, "string or '}' expected near '}'") || has(error, "unexpected token near ']'"))
        return "; remove the comma before the bracket";
    if (has(error, "unexpected newline"))
        return "; a string is not closed, or a mail program or editor has wrapped its line";
    if (has_text_around(text, error))
        return "; remove any text around the JSON, such as a mail's greeting or \"> \" quoting";
    return has(error, "end of file") && !has(error, "end of file expected")
               ? "; the text is cut off"
               : "";
}

static enum apm_err refuse(struct span text, uint64_t first_line, const json_error_t *error,
                           struct error_detail *detail)
{
    const char *near = strstr(error->text, " near ");
    bool is_quoted = near != NULL && json_error_code(error) != json_error_duplicate_key;
    int size = is_quoted ? (int)(near - error->text) : (int)strlen(error->text);

    return explain(detail, APM_ERR_BAD_INPUT, "not JSON: line %" PRIu64 ", column %d: %.*s%s",
                   first_line + (uint64_t)(error->line > 0 ? error->line - 1 : 0), error->column,
                   size, error->text, likely_cause(text, error->text));
}

static enum apm_err load(struct span text, uint64_t first_line, unsigned allowed, json_t **ret_json,
                         struct error_detail *detail)
{
    size_t flags = (allowed & JSON_INPUT_SCALAR) != 0 ? JSON_DECODE_ANY : 0;
    json_error_t error;

    flags |= (allowed & JSON_INPUT_REPEATED) != 0 ? 0 : JSON_REJECT_DUPLICATES;
    flags |= (allowed & JSON_INPUT_NUL) != 0 ? JSON_ALLOW_NUL : 0;
    text = text_without_mark(text);
    if (text.size == 0)
        return explain(detail, APM_ERR_BAD_INPUT, "not JSON: it is empty");
    if (text.size >= 4 && text_encoding_of(text) != TEXT_UTF8)
        return explain(detail, APM_ERR_BAD_INPUT, "not JSON: it is UTF-16 or binary, not UTF-8");
    enum apm_err err =
        (allowed & JSON_INPUT_DENSE) != 0 ? APM_OK : json_check_cost(text, JSON_COST_BASE, detail);
    if (err != APM_OK)
        return err;
    json_t *json = json_loadb((const char *)text.data, text.size, flags, &error);
    if (json == NULL)
        return refuse(text, first_line, &error, detail);
    *ret_json = with_integers(json);
    json_decref(json);
    return APM_OK;
}

enum apm_err json_input_parse(struct span text, unsigned allowed, json_t **ret_json,
                              struct error_detail *ret_detail)
{
    return load(text, 1, allowed, ret_json, ret_detail);
}

enum apm_err json_input_file(const char *path, size_t size_max, unsigned allowed, json_t **ret_json,
                             struct error_detail *ret_detail)
{
    struct error_detail detail = {""};
    struct buf text;
    enum apm_err err = text_file_read(path, size_max, &text, ret_detail);

    if (err != APM_OK)
        return err;
    err = json_input_parse(buf_span(&text), allowed, ret_json, &detail);
    buf_release(&text);
    return err == APM_OK ? APM_OK : explain(ret_detail, err, "%s: %s", path, detail.text);
}

bool json_input_explain(struct span part, uint64_t first_line, struct error_detail *ret_detail)
{
    json_t *json = NULL;
    enum apm_err err = load(part, first_line, JSON_INPUT_SCALAR, &json, ret_detail);

    json_decref(json);
    return err != APM_OK;
}
