/* read_request: typed requests are checked like those in JSON, which are parsed once. */
#include "services/consensus/reads/forms/read_request.h"

#include "common/platform/json/read_json.h"
#include "common/platform/os/log.h"
#include "services/consensus/reads/forms/page_question.h"
#include "services/consensus/streams/stream_question.h"
#include "tests/support/unit.h"

#define TEXT(literal) {(const uint8_t *)(literal), sizeof(literal) - 1}

/* The arguments are those that the library of 0.3.0 sends. */
static const struct {
    const char *args;
    struct wire_page_request typed;
} pairs[] = {
    {"{\"limit\":1024,\"now\":true,\"witness\":true,\"table\":\"objects\",\"namespace\":\"n\","
     "\"name\":\"a\",\"keys_only\":false,\"stale\":false,\"large\":true}",
     {.flags = READ_NOW | READ_WITNESS | READ_BY_NAME | READ_LARGE,
      .space = TEXT("n"),
      .table = TEXT("objects"),
      .name = TEXT("a"),
      .limit = 1024}},
    {"{\"after\":\"b\",\"limit\":7,\"at_height\":0,\"table\":\"objects\",\"namespace\":\"n\","
     "\"from\":\"a\",\"to\":\"c\",\"lease\":\"l\",\"keys_only\":true,\"stale\":true}",
     {.flags = READ_AT_HEIGHT | READ_KEYS_ONLY | READ_STALE,
      .space = TEXT("n"),
      .table = TEXT("objects"),
      .from = TEXT("a"),
      .to = TEXT("c"),
      .after = TEXT("b"),
      .lease = TEXT("l"),
      .limit = 7}},
    {"{\"time_ms\":5,\"cursor\":6,\"at_height\":7,\"table\":\"leases\",\"namespace\":\"n\","
     "\"resource\":\"r\"}",
     {.flags = READ_AT_HEIGHT | READ_BY_NAME,
      .space = TEXT("n"),
      .table = TEXT("leases"),
      .name = TEXT("r"),
      .at_height = 7,
      .time_ms = 5,
      .cursor = 6}},
    {"{\"table\":\"actors\",\"namespace\":\"n\",\"prefix\":\"p\"}",
     {.space = TEXT("n"), .table = TEXT("actors"), .prefix = TEXT("p")}},
};

static void read_page(const struct wire_message *message, struct page_question *ret_question)
{
    struct read_request request;
    struct span space;

    memset(ret_question, 0, sizeof(*ret_question));
    ck_assert(read_request_of(message, &request) && request.id == QUERY_page);
    ck_assert(read_request_space(&request, &space) && span_eq(space, log_text("n")));
    ck_assert_pstr_eq(page_question_read(&request, ret_question), nullptr);
    query_args_release(&request.args);
}

START_TEST(both_forms_ask_the_same_question)
{
    struct page_question typed, parsed;
    struct buf printed;

    buf_init(&printed, KIB);
    read_json_print_args(&(struct typed_read){.page = pairs[_i].typed}, &printed);
    read_page(&(struct wire_message){WIRE_page_request, .page_request = pairs[_i].typed}, &typed);
    const struct span texts[] = {log_text(pairs[_i].args), buf_span(&printed)};
    for (size_t i = 0; i < N_ELEMENTS(texts); i++) {
        read_page(
            &(struct wire_message){WIRE_read, .read = {.verb = TEXT("page"), .args = texts[i]}},
            &parsed);
        ck_assert_mem_eq(&typed, &parsed, sizeof(typed));
    }
    buf_release(&printed);
}
END_TEST

#define PAGE(...)                                                                                  \
    {                                                                                              \
        WIRE_page_request, .page_request = { __VA_ARGS__ }                                         \
    }
#define STREAM(...)                                                                                \
    {                                                                                              \
        WIRE_stream_request, .stream_request = { __VA_ARGS__ }                                     \
    }
static const struct {
    const char *flaw;
    struct wire_message message;
} bad[] = {
    {"flags", PAGE(.flags = READ_WAKES)},
    {"namespace", PAGE(.space = TEXT("a\0b"))},
    {"at_height", PAGE(.at_height = UINT64_MAX)},
    {"table", PAGE(.table = TEXT("leases\0"))},
    {"resource", PAGE(.table = TEXT("actors"), .flags = READ_BY_NAME)},
    {"name", PAGE(.table = TEXT("objects"), .flags = READ_BY_NAME)},
    {"name", PAGE(.table = TEXT("objects"), .name = TEXT("a"))},
    {"flags", STREAM(.flags = READ_STALE)},
    {"namespace", STREAM(.space = TEXT("a\0b"))},
    {"kind", STREAM(.space = TEXT("n"), .kind = UINT64_C(1) << 32)},
    {"from", STREAM(.space = TEXT("n"), .from = UINT64_MAX)},
    {"wait_ms", STREAM(.space = TEXT("n"), .wait_ms = 10001)},
    {"filter", STREAM(.space = TEXT("n"), .filter = TEXT("abc"))},
};

START_TEST(a_bad_typed_request_names_its_flaw)
{
    struct page_question page = {.height = 0};
    struct stream_question stream;
    struct read_request request;

    ck_assert(read_request_of(&bad[_i].message, &request));
    const char *flaw = request.id == QUERY_page ? page_question_read(&request, &page)
                                                : stream_question_read(&request, &stream);
    ck_assert(flaw != nullptr && strncmp(flaw, bad[_i].flaw, strlen(bad[_i].flaw)) == 0);
}
END_TEST

START_TEST(waiting_arguments_stay_parsed_unless_that_takes_much_memory)
{
    uint8_t room[KIB];
    struct buf text;

    buf_init(&text, sizeof(room));
    buf_text(&text, "{\"seq\":7,\"more\":[0");
    for (int i = 0; i < 50 * _i; i++)
        buf_text(&text, ",{}");
    buf_text(&text, "]}");
    struct query_args args = {.text = buf_span(&text)};
    const json_t *parsed = query_json(&args);
    struct query_args copy = query_args_copy(&args, room);
    ck_assert(query_json(&args) == parsed && copy.json == (_i == 0 ? parsed : nullptr));
    query_args_release(&args);
    buf_release(&text);
    ck_assert_uint_eq(query_u64(&copy, "seq", 0), 7);
    query_args_release(&copy);
}
END_TEST

UNIT_MAIN("read_request", nullptr, nullptr, {
    tcase_add_loop_test(tc, both_forms_ask_the_same_question, 0, N_ELEMENTS(pairs));
    tcase_add_loop_test(tc, a_bad_typed_request_names_its_flaw, 0, N_ELEMENTS(bad));
    tcase_add_loop_test(tc, waiting_arguments_stay_parsed_unless_that_takes_much_memory, 0, 2);
})
