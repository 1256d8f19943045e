#include "common/platform/json/yaml_input.h"

#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "common/platform/json/json_read.h"
#include "common/platform/os/yaml_event.h"
#include "common/pure/base/limits.h"
#include "common/pure/base/must.h"
#include "common/pure/base/utf8.h"

constexpr unsigned DEPTH_MAX = 128;
/* What all aliases together may stand for: each value counts as 16 bytes and its text. */
#define ALIASED_BYTES_MAX (8u * MIB)
constexpr unsigned VALUE_BYTES = 16;
/* About the memory that jansson takes for a key, a scalar, or either end of a collection. */
constexpr unsigned EVENT_COST = 192;

struct input {
    struct span text;
    yaml_parser_t parser;
    yaml_event_t event;
    json_t *anchors; /* by name: [value, bytes] */
    size_t n_bytes, n_aliased;
    uint64_t cost;
    uint32_t depth;
    enum apm_err err;
    struct error_detail *detail;
    struct error_detail doubt;
    bool is_prose; /* the present value is a description or the like */
};

static json_t *refuse(struct input *input, enum apm_err err, const char *why)
{
    if (input->err == APM_OK)
        input->err =
            explain(input->detail, err, "%s%sline %zu of the YAML: %s", input->doubt.text,
                    input->doubt.text[0] != 0 ? "; " : "", input->event.start_mark.line + 1, why);
    return nullptr;
}

static bool advance(struct input *input)
{
    struct error_detail why;

    yaml_event_delete(&input->event);
    if (input->err == APM_OK && !yaml_event_next(&input->parser, input->text, &input->event, &why))
        (void)refuse(input, APM_ERR_BAD_INPUT, why.text);
    input->cost += EVENT_COST;
    if (input->cost > json_cost_limit(input->text.size, json_dense_base(input->text.size)))
        (void)refuse(input, APM_ERR_TOO_LARGE, "too many values for a text of this size");
    return input->err == APM_OK;
}

static bool is_one_of(const char *text, const char *lower, const char *capital, const char *upper)
{
    return strcmp(text, lower) == 0 || strcmp(text, capital) == 0 || strcmp(text, upper) == 0;
}

/* The digits after 0o or 0x. More than 64 bits are a key, a digest or an address, and stay text. */
static json_t *number_in_base(const char *digits, int base)
{
    const size_t size = strspn(digits, base == 8 ? "01234567" : "0123456789abcdefABCDEF");

    if (size == 0 || digits[size] != 0)
        return nullptr;
    errno = 0;
    const unsigned long long whole = strtoull(digits, nullptr, base);
    if (errno != 0)
        return nullptr;
    return whole <= INT64_MAX ? json_integer((json_int_t)whole) : json_real((double)whole);
}

/* nullptr: it is no number. The versions of YAML disagree on 010, which therefore stays text. */
static json_t *number_of(const char *text)
{
    char *end = nullptr;

    if (text[0] == '0' && (text[1] == 'o' || text[1] == 'x'))
        return number_in_base(text + 2, text[1] == 'o' ? 8 : 16);
    if (text[strspn(text, "0123456789+-.eE")] != 0 ||
        (text[0] == '0' && text[1] >= '0' && text[1] <= '9'))
        return nullptr;
    errno = 0;
    const long long whole = strtoll(text, &end, 10);
    if (*end == 0 && errno == 0)
        return json_integer(whole);
    const double real = strtod(text, &end);
    return *end == 0 && isfinite(real) ? json_real(real) : nullptr;
}

/* Why a scalar without quotes is hardly meant as this text; nullptr: it may well be. */
static const char *doubt_about(const char *text)
{
    const char *magnitude = text + (text[0] == '-' || text[0] == '+');
    struct span rest = span_of(text, strlen(text));

    if (is_one_of(magnitude, ".inf", ".Inf", ".INF") || is_one_of(text, ".nan", ".NaN", ".NAN"))
        return "JSON has no NaN or Infinity (.nan, .inf); leave it out, or put a text in quotes";
    for (uint32_t before = 0; rest.size > 0;) {
        const char *start = (const char *)rest.data;
        const uint32_t c = utf8_take(&rest);
        if (before == 0 && ((c >= 0x2018 && c <= 0x201f) || c == 0xab || c == 0xbb))
            return "replace the typographic quotes by plain ones";
        /* An unusual space matters only where YAML would have skipped a plain one. */
        if (c >= 0xa0 && c <= 0xffff && (utf8_is_hidden(c) || c == 0x3000) &&
            (start == magnitude || before == ':' || rest.size == 0))
            return "replace the no-break or invisible character by a plain space";
        before = c;
    }
    return nullptr;
}

static void note_doubt(struct input *input)
{
    const yaml_event_t *event = &input->event;

    if (input->doubt.text[0] != 0 || event->data.scalar.style != YAML_PLAIN_SCALAR_STYLE)
        return;
    const char *doubt = doubt_about((const char *)event->data.scalar.value);
    if (doubt != nullptr)
        (void)explain(&input->doubt, APM_OK, "line %zu of the YAML: %s", event->start_mark.line + 1,
                      doubt);
}

static json_t *read_scalar(struct input *input)
{
    const char *text = (const char *)input->event.data.scalar.value;
    const char *tag = (const char *)input->event.data.scalar.tag;
    json_t *number = nullptr;

    input->n_bytes += input->event.data.scalar.length;
    if (tag != nullptr ? strcmp(tag, YAML_STR_TAG) != 0
                       : input->event.data.scalar.style == YAML_PLAIN_SCALAR_STYLE) {
        if (text[0] == 0 || strcmp(text, "~") == 0 || is_one_of(text, "null", "Null", "NULL"))
            return json_null();
        if (is_one_of(text, "true", "True", "TRUE") || is_one_of(text, "false", "False", "FALSE"))
            return json_boolean(strlen(text) == strlen("true"));
        number = number_of(text);
        if (!input->is_prose)
            note_doubt(input);
    }
    return number != nullptr ? number : json_stringn_nocheck(text, input->event.data.scalar.length);
}

static json_t *read_alias(struct input *input)
{
    const json_t *anchor =
        json_object_get(input->anchors, (const char *)input->event.data.alias.anchor);
    const size_t n_bytes = (size_t)json_integer_value(json_array_get(anchor, 1));

    if (anchor == nullptr)
        return refuse(input, APM_ERR_BAD_INPUT, "this alias is cyclic, or has no anchor before it");
    input->n_bytes += n_bytes;
    input->n_aliased += n_bytes;
    if (input->n_aliased > ALIASED_BYTES_MAX)
        return refuse(input, APM_ERR_TOO_LARGE, "the aliases up to here expand to more than 8 MiB");
    return json_incref(json_array_get(anchor, 0));
}

static json_t *read_value(struct input *input);

static void merge(struct input *input, json_t *mapping, json_t *others)
{
    for (size_t i = 0; i < (json_is_array(others) ? json_array_size(others) : 1); i++)
        if (json_object_update_missing(mapping, json_is_array(others) ? json_array_get(others, i)
                                                                      : others) != 0)
            (void)refuse(input, APM_ERR_BAD_INPUT, "<< takes a mapping, or a list of mappings");
}

static void read_member(struct input *input, json_t *mapping, json_t **merged)
{
    if (input->event.type != YAML_SCALAR_EVENT ||
        strlen((const char *)input->event.data.scalar.value) != input->event.data.scalar.length) {
        (void)refuse(input, APM_ERR_BAD_INPUT,
                     "a key must be plain text; is a template's {{ }} not filled in?");
        return;
    }
    json_t *key = json_string_nocheck((const char *)input->event.data.scalar.value);
    const char *name = json_string_value(key);
    const bool merges =
        strcmp(name, "<<") == 0 && input->event.data.scalar.style == YAML_PLAIN_SCALAR_STYLE;

    input->n_bytes += strlen(name);
    input->is_prose = strcmp(name, "description") == 0 || strcmp(name, "title") == 0 ||
                      strcmp(name, "summary") == 0 || strcmp(name, "example") == 0 ||
                      strcmp(name, "$comment") == 0;
    note_doubt(input);
    if (merges ? *merged != nullptr : json_object_get(mapping, name) != nullptr)
        (void)refuse(input, APM_ERR_BAD_INPUT, "this key is given twice");
    else if (advance(input) && merges)
        *merged = read_value(input);
    else
        (void)json_object_set_new(mapping, name, read_value(input));
    json_decref(key);
}

static json_t *read_collection(struct input *input, bool is_mapping)
{
    json_t *collection = is_mapping ? json_object() : json_array(), *merged = nullptr;

    if (++input->depth > DEPTH_MAX)
        (void)refuse(input, APM_ERR_TOO_LARGE, "it is nested more than 128 levels deep");
    while (advance(input) &&
           input->event.type != (is_mapping ? YAML_MAPPING_END_EVENT : YAML_SEQUENCE_END_EVENT)) {
        if (is_mapping)
            read_member(input, collection, &merged);
        else
            (void)json_array_append_new(collection, read_value(input));
    }
    if (merged != nullptr)
        merge(input, collection, merged);
    json_decref(merged);
    input->depth--;
    return collection;
}

/* The value that begins with the present event. */
static json_t *read_value(struct input *input)
{
    const yaml_event_type_t type = input->event.type;
    const size_t n_before = input->n_bytes;

    if (input->err != APM_OK)
        return nullptr;
    if (type == YAML_ALIAS_EVENT)
        return read_alias(input);
    /* The data of all three events begin with the anchor. */
    json_t *anchor = json_string((const char *)input->event.data.scalar.anchor);
    json_t *value = type == YAML_SCALAR_EVENT
                        ? read_scalar(input)
                        : read_collection(input, type == YAML_MAPPING_START_EVENT);
    input->n_bytes += VALUE_BYTES;
    if (anchor != nullptr)
        (void)json_object_set_new(
            input->anchors, json_string_value(anchor),
            json_pack("[O?, I]", value, (json_int_t)(input->n_bytes - n_before)));
    input->cost += anchor != nullptr ? 2 * EVENT_COST : 0;
    json_decref(anchor);
    return value;
}

enum apm_err yaml_input_parse(struct span text, json_t **ret_json, struct error_detail *ret_detail)
{
    struct input input = {.text = text, .anchors = json_object(), .detail = ret_detail};
    json_t *json = json_null();

    MUST(yaml_parser_initialize(&input.parser) != 0);
    yaml_parser_set_input_string(&input.parser, text.size > 0 ? text.data : (const uint8_t *)"",
                                 text.size);
    while (advance(&input) && input.event.type != YAML_STREAM_END_EVENT) {
        if (input.event.type != YAML_DOCUMENT_START_EVENT || !advance(&input))
            continue;
        if (json_is_null(json))
            json = read_value(&input);
        else if (input.event.type != YAML_SCALAR_EVENT || input.event.data.scalar.length > 0)
            (void)refuse(&input, APM_ERR_BAD_INPUT,
                         "a second document begins; give each its own file");
    }
    yaml_event_delete(&input.event);
    yaml_parser_delete(&input.parser);
    json_decref(input.anchors);
    if (input.err != APM_OK) {
        json_decref(json);
        return input.err;
    }
    *ret_json = json;
    return explain(ret_detail, APM_OK, "%s", input.doubt.text);
}
