/* The grammar of RFC 8259, and the table in token_json.h. */
#include "common/platform/keys/token_json.h"
#include "common/platform/os/buf.h"
#include "tests/support/unit.h"

/* A text, and what it is read as. nullptr: it is refused. */
static const char *const cases[][2] = {
    {" { } ", "{}"},
    {"\t{\r\n\"a\" : [ 1 , -2.5 , true , false , null , [ ] , { } ] , \"b\" : \"\" }\n",
     "{\"a\":[1,-2.5,true,false,null,[],{}],\"b\":\"\"}"},
    {"{\"\\u0061\":\" \\\"\\\\\\/\\b\\f\\n\\r\\t\\u00e9\\u00C9\\ud83d\\ude00\xc3\xa9\"}",
     "{\"a\":\" \\\"\\\\/\\b\\f\\n\\r\\t\xc3\xa9\xc3\x89\xf0\x9f\x98\x80\xc3\xa9\"}"},
    {"{\"a\":9223372036854775807}", "{\"a\":9223372036854775807}"},
    {"{\"a\":9223372036854775808}", "{\"a\":\"9223372036854775808\"}"},
    {"{\"a\":-9223372036854775809}", "{\"a\":\"-9223372036854775809\"}"},
    {"{\"a\":[1e999,-0.5E+999,0.1e0999]}", "{\"a\":[null,null,null]}"},
    {"{\"a\":[\"x\\u0000\",\"\\ud83d\",\"\\ude00x\",\"y\"]}", "{\"a\":[null,null,null,\"y\"]}"},
    {"{\"sub\\u0000\":1,\"\\ud83d\":[2],\"b\":3}", "{\"b\":3}"},
    {"{\"a\":1,\"a\":2,\"a\":3,\"b\":{\"c\":1,\"\\u0063\":1}}", "{\"a\":null,\"b\":{\"c\":null}}"},
    {""},
    {"[]"},
    {"\"a\""},
    {"1"},
    {"{"},
    {"{}x"},
    {"{}{}"},
    {"{,}"},
    {"{\"a\"}"},
    {"{\"a\" 1}"},
    {"{\"a\":}"},
    {"{:1}"},
    {"{a\":1}"},
    {"{\"a\":1,}"},
    {"{\"a\":1"},
    {"{\"a\":1]"},
    {"{\"a\":,\"b\":1}"},
    {"{\"a\":[1,]}"},
    {"{\"a\":[,1]}"},
    {"{\"a\":[1 2]}"},
    {"{\"a\":[1}}"},
    {"{\"a\":\"b"},
    {"{\"a\":\"\\"},
    {"{\"a\":\"\\x\"}"},
    {"{\"a\":\"\\u123\"}"},
    {"{\"a\":\"\\u123g\"}"},
    {"{\"a\":\"\x1f\"}"},
    {"{\"a\":\"\xff\"}"},
    {"{\"a\":tru}"},
    {"{\"a\":-}"},
    {"{\"a\":+1}"},
    {"{\"a\":01}"},
    {"{\"a\":1.}"},
    {"{\"a\":.5}"},
    {"{\"a\":1e}"},
    {"{\"a\":1e+}"},
    {"{\"a\":1e999e}"},
    {"{\"a\":e5}"},
    {"{\"a\":99999999999999999999999a}"},
};

START_TEST(a_text_is_read_or_refused)
{
    json_t *json = token_json_read(span_of_text(cases[_i][0]));
    char *text = json_dumps(json, JSON_COMPACT | JSON_ENCODE_ANY);

    ck_assert_pstr_eq(text, cases[_i][1]);
    free(text);
    json_decref(json);
}
END_TEST

/* How many lists lie within each other in the result. -1: it is refused. */
static int depth_read(int depth, const char *core, int n_closed)
{
    struct buf text;
    int n = 0;

    buf_init(&text, 16384);
    buf_text(&text, "{\"a\":");
    for (int i = 0; i < depth; i++)
        buf_char(&text, '[');
    buf_text(&text, core);
    for (int i = 0; i < n_closed; i++)
        buf_char(&text, ']');
    buf_text(&text, ",\"b\":true}");
    json_t *json = token_json_read(buf_span(&text));
    buf_release(&text);
    if (json == nullptr)
        return -1;
    ck_assert(json_is_true(json_object_get(json, "b")));
    for (json_t *at = json_object_get(json, "a"); json_is_array(at); at = json_array_get(at, 0))
        n++;
    json_decref(json);
    return n;
}

START_TEST(deep_values_are_skipped)
{
    ck_assert_int_eq(depth_read(63, "1", 63), 63);
    ck_assert_int_eq(depth_read(63, "x", 63), -1);
    ck_assert_int_eq(depth_read(64, "1", 64), 63);
    ck_assert_int_eq(depth_read(4000, "{\"]\":\"\\\"[\"}", 4000), 63);
    ck_assert_int_eq(depth_read(100, "\"\\x\"", 100), -1);
    ck_assert_int_eq(depth_read(100, "1", 0), -1);
}
END_TEST

START_TEST(a_text_ends_with_its_size_and_not_with_a_zero)
{
    ck_assert_ptr_null(token_json_read(span_of("{}", 1)));
    ck_assert_ptr_null(token_json_read(span_of("{}", 3)));
    json_t *json = token_json_read(span_of("{} ", 2));
    ck_assert_ptr_nonnull(json);
    json_decref(json);
}
END_TEST

UNIT_MAIN("token_json", nullptr, nullptr, {
    tcase_add_loop_test(tc, a_text_is_read_or_refused, 0, N_ELEMENTS(cases));
    tcase_add_test(tc, a_text_ends_with_its_size_and_not_with_a_zero);
    tcase_add_test(tc, deep_values_are_skipped);
})
