#include "common/platform/json/json_input.h"

#include <inttypes.h>

#include "common/platform/os/text_file.h"
#include "common/platform/os/text_flaw.h"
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
    for (void *at = json_object_iter(value); at != nullptr; at = json_object_iter_next(value, at))
        MUST(json_object_iter_set_new(value, at, with_integers(json_object_iter_value(at))) == 0);
    return json_incref(value);
}

static bool has(const char *text, const char *part)
{
    return strstr(text, part) != nullptr;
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

#define NOT_FINITE "JSON has no NaN or Infinity; write null or a string instead"
#define CONSTANTS "JSON's constants are true, false and null"

/* jansson's text ends with the token at which it stopped: "invalid token near '/'". */
static const struct {
    const char *part, *advice;
} causes[] = {
    {"near '`'", "remove the Markdown fence"},
    {"near '/'", "JSON has no comments"},
    {"near '#'", "JSON has no comments"},
    {"near '''", "strings need plain double quotes"},
    {"near 'NaN'", NOT_FINITE},
    {"near 'nan'", NOT_FINITE},
    {"near 'Infinity'", NOT_FINITE},
    {"near 'Inf'", NOT_FINITE},
    {"near 'inf'", NOT_FINITE},
    {"near 'True'", CONSTANTS},
    {"near 'TRUE'", CONSTANTS},
    {"near 'False'", CONSTANTS},
    {"near 'FALSE'", CONSTANTS},
    {"near 'None'", CONSTANTS},
    {"near 'NULL'", CONSTANTS},
    {"near 'undefined'", CONSTANTS},
    {"near '\u2212'", "replace the typographic minus by a plain one"},
    {"near '\u2013'", "replace the typographic dash by a plain minus"},
    {"near '\\'", "remove the backslash outside a string; the text may be escaped twice"},
    {"near '$'", "a variable was not filled in"},
    {"string or '}' expected near '}'", "remove the comma before the bracket"},
    {"unexpected token near ']'", "remove the comma before the bracket"},
    {"unexpected newline",
     "a string is not closed, or a mail program or editor has wrapped its line"},
    {"invalid escape", "write a backslash in a string as \\\\"},
    {"control character", "within a string, write a tab as \\t and a line end as \\n"},
    {"too big", "an integer has at most 64 bits with its sign; write a larger one as a string"},
};

static bool continues_with(struct span text, const json_error_t *error, const char *word)
{
    const size_t at = (size_t)error->position, size = strlen(word);

    return at <= text.size && size <= text.size - at &&
           strncasecmp((const char *)text.data + at, word, size) == 0;
}

/* The cause if the token is made of ordinary characters, but stands within an object or array. */
static const char *cause_by_grammar(const char *error, char first)
{
    const bool is_digit = first >= '0' && first <= '9';
    const bool is_letter = text_lower(first) >= 'a' && text_lower(first) <= 'z';

    if (has(error, "string or '}' expected"))
        return is_letter || is_digit ? "a name needs double quotes, which a shell may have "
                                       "removed, and a number has no commas"
                                     : nullptr;
    if (has(error, "near 'x") || first == '_' ||
        (has(error, "invalid token") && (is_digit || first == '+' || first == '-' || first == '.')))
        return "numbers are written like -12, 0.5 or 1e6, and strings need double quotes";
    if (has(error, "invalid token") && is_letter)
        return "a string needs double quotes";
    return has(error, "'}' expected") || has(error, "']' expected")
               ? "a comma or a bracket is missing, or a quote within a string lacks its backslash"
               : nullptr;
}

/* nullptr: there is nothing to add to jansson's words. */
static const char *likely_cause(struct span text, const json_error_t *error)
{
    const char *near = strstr(error->text, " near '");
    const char *token = near != nullptr ? near + strlen(" near '") : "";
    const struct span rest = span_of(token, strlen(token));
    const char *const flaws[] = {text_flaw_of_markup(text), text_flaw_of_space(rest),
                                 text_flaw_of_quote(rest)};

    if (memmem(text.data, text.size, "-----BEGIN ", strlen("-----BEGIN ")) != nullptr)
        return "this looks like a PEM file";
    for (size_t i = 0; i < N_ELEMENTS(flaws); i++)
        if (flaws[i] != nullptr)
            return flaws[i];
    if (strspn(token, "+-.") == 1 &&
        (continues_with(text, error, "inf") || continues_with(text, error, "nan")))
        return NOT_FINITE;
    for (size_t i = 0; i < N_ELEMENTS(causes); i++)
        if (has(error->text, causes[i].part))
            return causes[i].advice;
    if (has_text_around(text, error->text))
        return "remove any text around the JSON, such as a mail's greeting or \"> \" quoting";
    if (json_error_code(error) == json_error_premature_end_of_input)
        return "the text is cut off";
    return cause_by_grammar(error->text, token[0]);
}

static enum apm_err refuse(struct span text, uint64_t first_line, const json_error_t *error,
                           struct error_detail *detail)
{
    const char *near = strstr(error->text, " near ");
    bool is_quoted = near != nullptr && json_error_code(error) != json_error_duplicate_key;
    int size = is_quoted ? (int)(near - error->text) : (int)strlen(error->text);
    const char *cause = likely_cause(text, error);

    return explain(detail, APM_ERR_BAD_INPUT, "not JSON: line %" PRIu64 ", column %d: %.*s%s%s",
                   first_line + (uint64_t)(error->line > 0 ? error->line - 1 : 0), error->column,
                   size, error->text, cause != nullptr ? "; " : "", cause != nullptr ? cause : "");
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
        (allowed & JSON_INPUT_DENSE) != 0 ? APM_OK : json_check_cost(text, JSON_COST_INPUT, detail);
    if (err != APM_OK)
        return err;
    json_t *json = json_loadb((const char *)text.data, text.size, flags, &error);
    if (json == nullptr)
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

bool json_input_is_pasted(const char *argument)
{
    const struct span text = span_of(argument, strlen(argument));

    return strchr(argument, '{') != nullptr &&
           (text_flaw_of_markup(text) != nullptr || text_flaw_of_space(text) != nullptr);
}

bool json_input_explain(struct span part, uint64_t first_line, struct error_detail *ret_detail)
{
    json_t *json = nullptr;
    enum apm_err err = load(part, first_line, JSON_INPUT_SCALAR, &json, ret_detail);

    json_decref(json);
    return err != APM_OK;
}
