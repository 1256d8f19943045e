#include "common/platform/json/json_input.h"

#include <ctype.h>
#include <inttypes.h>
#include <limits.h>

#include "common/platform/os/text_file.h"
#include "common/pure/base/must.h"
#include "common/pure/base/text.h"
#include "common/pure/base/utf8.h"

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

/* jansson's text ends with the token at which it stopped, as in "invalid token near '/'". */
enum apm_err json_input_refuse(const json_error_t *error, struct error_detail *ret_detail)
{
    const char *near = strstr(error->text, " near '");
    const char *first = near != nullptr ? near + strlen(" near '") : " ";
    struct span token = span_of(first, strlen(first));
    char shown[sizeof(error->text)] = "";

    if (token.data[0] >= 0x80 && utf8_sequence_size(token) > 0) /* it may be invisible */
        (void)snprintf(shown, sizeof(shown), " near U+%04X", utf8_take(&token));
    else if (json_error_code(error) == json_error_duplicate_key ||
             (token.size == strlen("/'") && !isalnum(token.data[0])))
        (void)snprintf(shown, sizeof(shown), "%s", near != nullptr ? near : "");
    return explain(ret_detail, APM_ERR_BAD_INPUT, "not JSON: line %d, column %d: %.*s%s",
                   error->line, error->column,
                   near != nullptr ? (int)(near - error->text) : INT_MAX, error->text, shown);
}

enum apm_err json_input_parse(struct span text, unsigned allowed, json_t **ret_json,
                              struct error_detail *ret_detail)
{
    size_t flags = (allowed & JSON_INPUT_SCALAR) != 0 ? JSON_DECODE_ANY : 0;
    const uint64_t bad_line = text_first_bad_line(text);
    json_error_t error;

    flags |= (allowed & JSON_INPUT_REPEATED) != 0 ? 0 : JSON_REJECT_DUPLICATES;
    flags |= (allowed & JSON_INPUT_NUL) != 0 ? JSON_ALLOW_NUL : 0;
    text = text_without_mark(text);
    if (text.size == 0)
        return explain(ret_detail, APM_ERR_BAD_INPUT, "not JSON: it is empty");
    if (bad_line != 0)
        return explain(ret_detail, APM_ERR_BAD_INPUT,
                       "not JSON: line %" PRIu64 " is not UTF-8 text; save it as UTF-8", bad_line);
    const enum apm_err err = json_check_cost(
        text, (allowed & JSON_INPUT_DENSE) != 0 ? json_dense_base(text.size) : JSON_COST_INPUT,
        ret_detail);
    if (err != APM_OK)
        return err;
    json_t *json = json_loadb((const char *)text.data, text.size, flags, &error);
    if (json == nullptr)
        return json_input_refuse(&error, ret_detail);
    *ret_json = with_integers(json);
    json_decref(json);
    return APM_OK;
}

enum apm_err json_input_file(const char *path, size_t size_max, unsigned allowed, json_t **ret_json,
                             struct error_detail *ret_detail)
{
    const unsigned dash = (allowed & JSON_INPUT_DASH) != 0 ? TEXT_FILE_DASH : 0;
    struct error_detail detail = {""};
    struct buf text;
    enum apm_err err = text_file_read(path, size_max, dash, &text, ret_detail);

    if (err != APM_OK)
        return err;
    err = json_input_parse(buf_span(&text), allowed, ret_json, &detail);
    buf_release(&text);
    return err == APM_OK ? APM_OK
                         : explain(ret_detail, err, "%s: %s", text_file_name(path), detail.text);
}
