/* The native API without a cluster: shapes, statuses, the OpenAPI file, and sorted pages. */
#include "common/platform/os/log.h"
#include "common/pure/event/outcome.h"
#include "services/gateway/native/failure.h"
#include "services/gateway/native/native.h"
#include "services/gateway/native/openapi.h"
#include "services/gateway/native/operations.h"
#include "services/libapm2/confirm/row_window.h"
#include "tests/support/golden.h"
#include "tests/support/unit.h"

static json_t *parse(const char *text)
{
    json_t *json = json_loads(text, JSON_ALLOW_NUL, nullptr);

    ck_assert_msg(json != nullptr, "%s", text);
    return json;
}

/* ---- the OpenAPI file ---- */

static void print_openapi(FILE *out)
{
    json_t *file = openapi_of(native_api.routes);

    ck_assert_int_eq(json_dumpf(file, out, JSON_INDENT(2)), 0);
    ck_assert_int_eq(fputc('\n', out), '\n');
    json_decref(file);
}

START_TEST(the_manuals_file_is_the_one_that_is_served)
{
    golden_check("../../docs/openapi.json", print_openapi);
}
END_TEST

/* The message lists all members, in a buffer of its own. */
START_TEST(every_operation_refuses_an_unknown_member)
{
    json_t *input = parse("{\"unheard_of\": 1}");
    struct error_detail detail;

    for (const struct route *route = native_api.routes; route->path != nullptr; route++) {
        const struct operation *operation = route->data;
        ck_assert_int_eq(
            shape_check(operation->input, input, &(struct caller_grants){.n = 1}, &detail),
            SHAPE_MALFORMED);
        ck_assert_ptr_nonnull(strstr(detail.text, "unheard_of: is "));
    }
    json_decref(input);
}
END_TEST

/* ---- shapes ---- */

#define CHANGES(list) "{\"changes\": [" list "]}"
#define PUT(members) CHANGES("{\"put\": {\"name\": \"a/1\", " members "}}")

static const struct {
    const char *input;
    enum shape_verdict verdict;
    const char *detail;
} inputs[] = {
    {CHANGES(""), SHAPE_FITS, ""},
    {PUT("\"value_base64\": \"QQ==\""), SHAPE_FITS, ""},
    {"{}", SHAPE_MALFORMED, "changes: is missing"},
    {"{\"changes\": null}", SHAPE_MALFORMED, "changes: must be an array of 0 to 128 items"},
    {CHANGES("{}"), SHAPE_MALFORMED, "changes[0]: must not be empty"},
    {PUT("\"value\": \"a\\u0000b\""), SHAPE_MALFORMED,
     "changes[0].put.value: must not contain the character U+0000"},
    {PUT("\"value\": \"\", \"value_base64\": \"\""), SHAPE_MALFORMED,
     "changes[0].put.value_base64: give either this or value"},
    {PUT("\"value_base64\": \"QQ=\""), SHAPE_MALFORMED,
     "changes[0].put.value_base64: must be base64 with padding"},
    {PUT("\"value_base64\": \"Q===\""), SHAPE_MALFORMED,
     "changes[0].put.value_base64: must be base64 with padding"},
    {PUT("\"session\": \"ab\""), SHAPE_MALFORMED,
     "changes[0].put.session: must have 80 characters"},
    {"{\"changes\": [], \"expect\": [{\"name\": \"a/\", \"revision\": 9007199254740992}]}",
     SHAPE_MALFORMED, "expect[0].revision: must be an integer from 0 to 9007199254740991"},
    {CHANGES("{\"delete\": {\"name\": \"a/1\"}}, {\"delete\": {\"name\": \"a\"}}"), SHAPE_FOREIGN,
     "changes[1].delete.name: this caller may only use names that begin with \"a/\""},
    {CHANGES("{\"delete\": {\"name\": \"b\"}}, 7"), SHAPE_MALFORMED,
     "changes[1]: must be an object"},
};

START_TEST(a_refusal_names_the_member)
{
    const struct caller_grants below_a = {.list = {{.prefix = "a/"}}, 1};
    json_t *input = parse(inputs[_i].input);
    struct error_detail detail = {""};

    ck_assert_int_eq(shape_check(op_object_change.input, input, &below_a, &detail),
                     inputs[_i].verdict);
    ck_assert_str_eq(detail.text, inputs[_i].detail);
    json_decref(input);
}
END_TEST

START_TEST(a_query_gets_the_types_of_its_shape)
{
    json_t *query = parse("{\"prefix\": \"7\", \"for_ms\": \"7\", \"follow\": \"false\", "
                          "\"types\": \"A,B\", \"from\": \"7\"}");
    json_t *input = shape_read_query(op_watch_records.input, query);
    json_t *wanted = parse("{\"prefix\": \"7\", \"for_ms\": 7, \"follow\": false, "
                           "\"types\": [\"A\", \"B\"], \"from\": \"7\"}");

    ck_assert(json_equal(input, wanted));
    json_decref(query);
    json_decref(input);
    json_decref(wanted);
}
END_TEST

/* ---- statuses ---- */

START_TEST(only_a_known_no_is_a_client_error)
{
    static const char *const open[] = {"UNDECIDED", "CLOSED",  "TIMED_OUT", "NOT_CURRENT",  "BUSY",
                                       "FAILED",    "EXPIRED", "APPLIED",   "OF_LATER_DAYS"};

    for (size_t i = 0; i < N_ELEMENTS(open); i++)
        ck_assert_msg(failure_status(open[i]) == 503, "%s", open[i]);
    for (enum apm_err err = APM_OK; err < APM_ERR_END; err++)
        if (apm_err_exit(err) == apm_err_exit(APM_ERR_UNREACHABLE))
            ck_assert_uint_eq(failure_status(apm_err_name(err)), 503);
    ck_assert_uint_eq(failure_status(outcome_name(OUTCOME_LEASE_CONFLICT)), 409);
    ck_assert_uint_eq(failure_status(outcome_name(OUTCOME_NO_RIGHT)), 403);
}
END_TEST

START_TEST(a_message_may_be_cut_anywhere)
{
    json_t *json = failure_json("FAILED", "cut within \xc3");

    ck_assert_str_eq(json_string_value(json_object_get(json, "message")),
                     "cut within \xef\xbf\xbd");
    json_decref(json);
}
END_TEST

/* ---- sorted pages ---- */

constexpr unsigned N_ROWS = 101;

static void feed_rows(struct row_window *window)
{
    for (uint32_t i = 0; i < N_ROWS; i++) {
        struct row row = {.table = ROWS_LEASES};
        char name[16];
        (void)snprintf(name, sizeof(name), "r%03u", i * 37 % N_ROWS);
        row.values[ROW_LEASE_RESOURCE].bytes = log_text(name);
        row_window_take(window, &row);
        row.values[ROW_LEASE_STATE].number = ROW_OVER;
        row_window_take(window, &row);
    }
}

static json_t *page_after(const char *after, uint32_t limit)
{
    struct row_window *window =
        row_window_new(&(struct apm2_window){.after = after, .limit = limit});
    struct buf text;

    feed_rows(window);
    row_window_clear(window);
    feed_rows(window);
    buf_init(&text, 1u << 20);
    buf_text(&text, "{\"rows\":[");
    row_window_print_rows(window, &text);
    buf_text(&text, "]");
    row_window_print_position(window, &text);
    buf_text(&text, "}");
    json_t *page = parse(buf_str(&text));
    buf_release(&text);
    row_window_free(&window);
    return page;
}

static const uint32_t limits[] = {1, 7, 50, N_ROWS - 1, N_ROWS, 500};

START_TEST(pages_give_each_row_once_and_in_order)
{
    char after[16] = "", name[16];
    uint32_t n_seen = 0;

    for (bool is_last = false; !is_last;) {
        json_t *page = page_after(after, limits[_i]);
        const json_t *rows = json_object_get(page, "rows"), *next = json_object_get(page, "next");
        ck_assert_int_eq(json_integer_value(json_object_get(page, "count")), N_ROWS);
        ck_assert_int_eq(json_integer_value(json_object_get(page, "skipped")), n_seen);
        for (size_t i = 0; i < json_array_size(rows); i++) {
            (void)snprintf(name, sizeof(name), "r%03u", n_seen++);
            ck_assert_str_eq(
                json_string_value(json_object_get(json_array_get(rows, i), "resource")), name);
        }
        is_last = next == nullptr;
        ck_assert(is_last == (n_seen == N_ROWS));
        ck_assert(is_last || json_array_size(rows) == limits[_i]);
        (void)snprintf(after, sizeof(after), "%s", is_last ? "" : json_string_value(next));
        json_decref(page);
    }
}
END_TEST

UNIT_MAIN("native", nullptr, nullptr, {
    tcase_add_test(tc, the_manuals_file_is_the_one_that_is_served);
    tcase_add_test(tc, every_operation_refuses_an_unknown_member);
    tcase_add_loop_test(tc, a_refusal_names_the_member, 0, N_ELEMENTS(inputs));
    tcase_add_test(tc, a_query_gets_the_types_of_its_shape);
    tcase_add_test(tc, only_a_known_no_is_a_client_error);
    tcase_add_test(tc, a_message_may_be_cut_anywhere);
    tcase_add_loop_test(tc, pages_give_each_row_once_and_in_order, 0, N_ELEMENTS(limits));
})
