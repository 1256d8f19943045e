/* json_input and json_split: JSON as people write it. JSON from peers stays strict. */
#include "common/platform/json/json_input.h"

#include "common/platform/json/json_split.h"
#include "common/platform/os/buf.h"
#include "tests/support/unit.h"

static struct error_detail detail;

static struct span text_of(const char *text)
{
    return span_of(text, strlen(text));
}

START_TEST(whole_numbers_become_integers)
{
    json_t *json = nullptr;
    const char *text =
        "\xef\xbb\xbf{\"a\": [5.0, 25e2, {\"b\": -1.0}], \"c\": [0.5, 9007199254740993.0]}";

    ck_assert_int_eq(json_input_parse(text_of(text), 0, &json, &detail), APM_OK);
    char *dumped = json_dumps(json, JSON_COMPACT);
    ck_assert_str_eq(dumped, "{\"a\":[5,2500,{\"b\":-1}],\"c\":[0.5,9007199254740992.0]}");
    free(dumped);
    json_decref(json);
}
END_TEST

START_TEST(peers_get_no_leniency)
{
    json_t *json = nullptr;

    ck_assert_int_eq(json_read(text_of("\xef\xbb\xbf[]"), &json, &detail), APM_ERR_BAD_INPUT);
    ck_assert_int_eq(json_read(text_of("[5.0]"), &json, &detail), APM_OK);
    ck_assert(json_is_real(json_array_get(json, 0)));
    json_decref(json);
}
END_TEST

static const struct {
    const char *text, *cause;
} bads[] = {
    {"", "empty"},
    {"{\n// why\n}", "line 2, column 1: string or '}' expected near '/'"},
    {"{\"a\": 1,}", "column 9: string or '}' expected near '}'"},
    {"{'a': 1}", "column 2: string or"},
    {"{\u201ca\u201d: 1}", "near U+201C"},
    {"{\u00a0\"a\": 1}", "near U+00A0"},
    {"{\"a\": \"secret\nc\"}", "unexpected newline"},
    {"{\"a\": [1", "near end of file"},
    {"{\"a\": 1, \"a\": 2}", "duplicate object key near '\"a\"'"},
    {"-----BEGIN PRIVATE KEY-----\nsecret", "line 1, column 1"},
    {"secret", "line 1"},
    {"{secret: 1}", "string or '}' expected"},
    {"[1 \"secret\"]", "']' expected"},
    {"[\"secret\\d\"]", "invalid escape"},
    {"[\n\"caf\xe9\"]", "line 2 is not UTF-8 text; save it as UTF-8"},
};

START_TEST(errors_name_the_place_and_quote_no_value)
{
    json_t *json = nullptr;

    ck_assert_int_eq(json_input_parse(text_of(bads[_i].text), 0, &json, &detail),
                     APM_ERR_BAD_INPUT);
    ck_assert_msg(strstr(detail.text, bads[_i].cause) != nullptr, "%s", detail.text);
    ck_assert_ptr_null(strstr(detail.text, "secret"));
}
END_TEST

static struct buf repeated(const char *first, const char *item, unsigned n, const char *last)
{
    struct buf text = {.max = 1u << 24};

    buf_text(&text, first);
    for (unsigned i = 0; i < n; i++)
        buf_text(&text, item);
    ck_assert(buf_text(&text, last));
    return text;
}

START_TEST(dense_input_has_a_limit_too)
{
    struct buf few = repeated("[", "{},", 10000, "{}]"), many = repeated("[", "{},", 200000, "{}]");
    json_t *json = nullptr;

    ck_assert_int_eq(json_input_parse(buf_span(&many), JSON_INPUT_DENSE, &json, &detail),
                     APM_ERR_TOO_LARGE);
    ck_assert_int_eq(json_input_parse(buf_span(&few), JSON_INPUT_DENSE, &json, &detail), APM_OK);
    json_decref(json);
    buf_release(&few);
    buf_release(&many);
}
END_TEST

START_TEST(a_part_is_not_parsed_beyond_its_limit)
{
    struct buf text =
        repeated(_i == 0 ? "{}\n[\"" : "{}\n[\"x", "\u00e9", JSON_PART_BYTES_MAX, "\"]");
    struct json_split split = {.rest = buf_span(&text)};
    struct json_part part;

    ck_assert(json_split_next(&split, &part) && !json_split_next(&split, &part));
    ck_assert_str_eq(split.flaw.text, "line 2: a value has more than 1 MiB");
    buf_release(&text);
}
END_TEST

/* Each part as LINE<TEXT>, and then the flaw. */
static const struct {
    const char *text, *parts;
} splits[] = {
    {" \n", ""},
    {"{}\n\n{}{}", "1<{}>3<{}>3<{}>"},
    {"{\n\"a\":\n{\"b\": [\n{}]}\n}\n{}", "1<{\n\"a\":\n{\"b\": [\n{}]}\n}>6<{}>"},
    {"{\"}\\\"]\\\\\": 1}{}", "1<{\"}\\\"]\\\\\": 1}>1<{}>"},
    {"[\n{},\n{}\n]\n[][{}]", "2<{}>3<{}>5<{}>"},
    {"{}\n\xef\xbb\xbf{}", "1<{}>2<{}>"},
    {"[1 , 2]\r\n", "1<1>1<2>"},
    {"{}\n{\n\"a\" 1}\n{}",
     "1<{}>not JSON: line 3, column 5: ':' expected, in the value from line 2"},
    {"{} {?}", "1<{}>not JSON: line 1, column 5: string or '}' expected near '?'"},
    {"[{},{}", "1<{}>1<{}>not JSON: line 1, column 7: ',' or ']' expected near end of file"},
    {"[{},", "1<{}>not JSON: line 1, column 4: unexpected token near end of file"},
    {"[", "not JSON: line 1, column 1: unexpected token near end of file"},
    {"[{},]", "1<{}>not JSON: line 1, column 5: unexpected token near ']'"},
    {"[{} {}]", "1<{}>not JSON: line 1, column 5: ',' or ']' expected"},
};

START_TEST(a_text_is_cut_into_its_values)
{
    struct json_split split = {.rest = text_of(splits[_i].text)};
    struct json_part part;
    struct buf parts;

    buf_init(&parts, 256);
    while (json_split_next(&split, &part))
        buf_printf(&parts, "%u<%.*s>", (unsigned)part.line, (int)part.text.size, part.text.data);
    buf_text(&parts, split.flaw.text);
    ck_assert_str_eq(buf_str(&parts), splits[_i].parts);
    buf_release(&parts);
}
END_TEST

UNIT_MAIN("json_input", nullptr, nullptr, {
    tcase_add_test(tc, whole_numbers_become_integers);
    tcase_add_test(tc, peers_get_no_leniency);
    tcase_add_loop_test(tc, errors_name_the_place_and_quote_no_value, 0, N_ELEMENTS(bads));
    tcase_add_test(tc, dense_input_has_a_limit_too);
    tcase_add_loop_test(tc, a_part_is_not_parsed_beyond_its_limit, 0, 2);
    tcase_add_loop_test(tc, a_text_is_cut_into_its_values, 0, N_ELEMENTS(splits));
})
