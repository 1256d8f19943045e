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
    {"{\n// why\n}", "line 2, column 1: string or '}' expected; JSON has no comments"},
    {"{\"a\": 1,}", "remove the comma"},
    {"[1,]", "remove the comma"},
    {"{'a': 1}", "plain double quotes"},
    {"{\xe2\x80\x9c"
     "a\xe2\x80\x9d: 1}",
     "plain double quotes"},
    {"{\xc2\xa0\"a\": 1}", "no-break"},
    {"{\"a\": \"b\nc\"}", "wrapped"},
    {"{\"a\": [1", "cut off"},
    {"{\"a\": 1, \"a\": 2}", "duplicate object key near '\"a\"'"},
    {"-----BEGIN PRIVATE KEY-----\nsecret", "PEM"},
    {"secret", "line 1"},
    {"Hello,\n{}", "text around"},
    {"> {\n> }", "text around"},
    {"{}\nRegards", "text around"},
    {"Here it is:\n```json\n{}\n```", "Markdown fence"},
    {"{\n<<<<<<< HEAD\n}", "merge conflict"},
    {"[NaN]", "NaN"},
    {"[Infinity]", "Infinity"},
    {"[-Infinity]", "Infinity"},
    {"[+Inf]", "Infinity"},
    {"[None]", "true, false and null"},
    {"[1,\u202f2]", "no-break"},
    {"\u200b{}", "zero-width"},
    {"[\u2018a\u2019]", "typographic quotes"},
    {"{secret: 1}", "a name needs double quotes"},
    {"[secret]", "a string needs double quotes"},
    {"[007]", "numbers are written"},
    {"[0x1f]", "numbers are written"},
    {"[1 2]", "a comma"},
    {"[\"\\d\"]", "backslash"},
};

START_TEST(errors_name_the_cause_and_quote_nothing)
{
    json_t *json = nullptr;

    ck_assert_int_eq(json_input_parse(text_of(bads[_i].text), 0, &json, &detail),
                     APM_ERR_BAD_INPUT);
    ck_assert_msg(strstr(detail.text, bads[_i].cause) != nullptr, "%s", detail.text);
    ck_assert_ptr_null(strstr(detail.text, "secret"));
}
END_TEST

START_TEST(lines_count_from_the_beginning_of_the_file)
{
    ck_assert(!json_input_explain(text_of("{\n}"), 40, &detail));
    ck_assert(json_input_explain(text_of("{\n?}"), 40, &detail));
    ck_assert_ptr_nonnull(strstr(detail.text, "line 41,"));
}
END_TEST

/* Each part as LINE<TEXT>, and then ! if the array has a flaw. */
static const struct {
    const char *text, *parts;
} splits[] = {
    {" \n", ""},
    {"{}\n\n{}{}", "1<{}>3<{}>3<{}>"},
    {"{\n\"a\":\n{\"b\": [\n{}]}\n}\n{}", "1<{\n\"a\":\n{\"b\": [\n{}]}\n}>6<{}>"},
    {"{\"}\\\"]\\\\\": 1}{}", "1<{\"}\\\"]\\\\\": 1}>1<{}>"},
    {"[\n{},\n{}\n]\n[][{}]", "2<{}>3<{}>5<{}>"},
    {"{}\n\xef\xbb\xbf{}", "1<{}>2<{}>"},
    {"{\"a\": 1\n{}", "1<{\"a\": 1>2<{}>"},
    {"{\"a\n{}", "1<{\"a\n>2<{}>"},
    {"{\na\": {\n\"b\": 1\n}\n}\n{}", "1<{\na\": {\n\"b\": 1\n}\n}>6<{}>"},
    {"some, words\n{}", "1<some, words>2<{}>"},
    {"[1,2]", "1<1>1<2>"},
    {"[{},{}", "1<{}>1<{}>!"},
    {"[{},", "1<{}>!"},
    {"[{},]", "1<{}>!"},
    {"[{} {}]", "1<{}>!"},
};

START_TEST(a_text_is_cut_into_its_values)
{
    struct json_split split = json_split_begin(text_of(splits[_i].text));
    struct json_part part;
    struct buf parts;

    buf_init(&parts, 256);
    while (json_split_next(&split, &part))
        buf_printf(&parts, "%u<%.*s>", (unsigned)part.line, (int)part.text.size, part.text.data);
    buf_text(&parts, split.flaw != nullptr ? "!" : "");
    ck_assert_str_eq(buf_str(&parts), splits[_i].parts);
    buf_release(&parts);
}
END_TEST

UNIT_MAIN("json_input", nullptr, nullptr, {
    tcase_add_test(tc, whole_numbers_become_integers);
    tcase_add_test(tc, peers_get_no_leniency);
    tcase_add_loop_test(tc, errors_name_the_cause_and_quote_nothing, 0, N_ELEMENTS(bads));
    tcase_add_test(tc, lines_count_from_the_beginning_of_the_file);
    tcase_add_loop_test(tc, a_text_is_cut_into_its_values, 0, N_ELEMENTS(splits));
})
