/* stream_question, shelf, stream_answer: from a question and executed blocks to a page. */
#include "services/consensus/streams/stream_answer.h"

#include "services/consensus/streams/shelf.h"
#include "tests/support/lease_rig.h"

static struct shelf shelf;

static void teardown(void)
{
    shelf_clear(&shelf);
    worlds_end();
}

/* The shelf outlives the world's block, so the events move into a body, as blobs. */
static void execute_and_shelve(struct world *world, uint64_t now_ms)
{
    static uint8_t bytes[1u << 20];
    struct writer writer = writer_of(bytes, sizeof(bytes));
    struct bundle_view view = world->bundles[0];

    for (uint32_t i = 0; i < view.events.n; i++)
        writer_bin(&writer, view.events.items[i]);
    struct body *body = body_new(span_of(bytes, writer.size));
    view.events = blobs_stored(body_span(body), view.events.n);
    const struct executed *executed = world_apply(world);
    const struct ledger_segment *segment = &executed->segments.list[0];
    const struct shelf_range range = {segment->head->space, segment->first_seq, segment->n_records};

    shelf_put(&shelf,
              &(struct shelf_delivery){.block = {world->height, &view, 1},
                                       .bodies = &body,
                                       .outcomes = executed->outcomes,
                                       .ranges = &range,
                                       .n_ranges = 1},
              now_ms);
    body_unref(&body);
}

static void add_block(struct world *world, const char *space, uint32_t n_leases)
{
    char resource[40];

    world_bundle_in(world, 0, space);
    for (uint32_t i = 0; i < n_leases; i++) {
        (void)snprintf(resource, sizeof(resource), "r/%llu/%u", (unsigned long long)world->height,
                       i);
        const union event_payload payload = issue_of(resource, "h", 60000);
        world_event(world, EVENT_LeaseIssued, &payload);
    }
    execute_and_shelve(world, world->height);
}

static const struct stream_segment *find_segment(struct world *world, const char *space,
                                                 uint64_t seq)
{
    return shelf_find(&shelf, execution_ledger(world->execution), space, seq);
}

START_TEST(every_record_on_the_shelf_is_found)
{
    struct world *world = world_new();

    for (uint32_t i = 0; i < 60; i++)
        add_block(world, i % 7 == 3 ? "payments" : "kernel", 3);
    for (uint64_t seq = 0; seq < 27; seq++)
        ck_assert_uint_eq(find_segment(world, "payments", seq)->height, 4 + seq / 3 * 7);
    for (uint64_t seq = 0; seq < 153; seq++)
        ck_assert_uint_eq(find_segment(world, "kernel", seq)->first_seq, seq - seq % 3);
    ck_assert_ptr_null(find_segment(world, "payments", 27));

    shelf_trim(&shelf, 2, UINT64_MAX); /* later blocks are not in the database yet */
    ck_assert_ptr_null(find_segment(world, "kernel", 5));
    ck_assert_ptr_nonnull(find_segment(world, "kernel", 6));
}
END_TEST

START_TEST(the_shelf_is_bounded)
{
    struct world *world = world_new();

    for (uint32_t i = 0; i < SHELF_BLOCKS_MAX + 1; i++)
        add_block(world, "kernel", 1);
    ck_assert_uint_eq(shelf.n, SHELF_BLOCKS_MAX);
    for (uint32_t i = 0; i < 50; i++)
        add_block(world, "kernel", 1000);
    ck_assert_uint_le(shelf.bytes, SHELF_BYTES_MAX);
    ck_assert_uint_gt(shelf.bytes, SHELF_BYTES_MAX / 2);
    ck_assert_ptr_null(find_segment(world, "kernel", SHELF_BLOCKS_MAX + 1));
}
END_TEST

static const char *read_question(const char *args, struct stream_question *ret_question)
{
    const struct wire_message message = {WIRE_read,
                                         .read = {.verb = text("stream"), .args = text(args)}};
    struct read_request request;

    ck_assert(read_request_of(&message, &request));
    const char *flaw = stream_question_read(&request, ret_question);
    query_args_release(&request.args);
    return flaw;
}

static struct stream_question question_with(uint32_t key)
{
    struct stream_question question;
    char args[100];

    (void)snprintf(args, sizeof(args), "{\"kind\":\"records\",\"from\":0,\"filter\":\"%08x\"}",
                   key);
    ck_assert_ptr_null(read_question(args, &question));
    return question;
}

START_TEST(a_filter_selects_by_name_prefix_or_type)
{
    const struct {
        uint32_t key, n_items;
    } rows[] = {
        {stream_key_of_resource(text("r/0/1")), 1},  {stream_key_of_prefix(text("r/0/1")), 11},
        {stream_key_of_resource(text("r/0/")), 0},   {stream_key_of_prefix(text("/0/")), 0},
        {stream_key_of_type(EVENT_LeaseIssued), 20}, {stream_key_of_type(EVENT_LeaseRenewed), 0}};
    struct world *world = world_new();

    add_block(world, "kernel", 20);
    for (size_t i = 0; i < N_ELEMENTS(rows); i++) {
        const struct stream_question question = question_with(rows[i].key);
        struct stream_answer answer;
        stream_answer_init(&answer, 0);
        stream_answer_add(&answer, &question, find_segment(world, "kernel", 0));
        ck_assert_msg(answer.n_items == rows[i].n_items, "row %zu: %u", i, answer.n_items);
        ck_assert_uint_eq(answer.page.end, 20);
        stream_answer_release(&answer);
    }
}
END_TEST

START_TEST(a_full_page_ends_after_its_last_item)
{
    const struct stream_question question = question_with(stream_key_of_prefix(text("r")));
    struct world *world = world_new();
    struct stream_answer answer;

    add_block(world, "kernel", 3000);
    stream_answer_init(&answer, 7);
    stream_answer_add(&answer, &question, find_segment(world, "kernel", 7));
    ck_assert(stream_answer_is_full(&answer));
    ck_assert_uint_lt(answer.page.end, 3000);
    ck_assert_uint_eq(answer.page.end, 7 + answer.n_items);
    ck_assert_uint_ge(stream_answer_page(&answer).items.raw.size, STREAM_PAGE_BYTES);
    stream_answer_release(&answer);
}
END_TEST

START_TEST(a_witness_sends_digests_of_the_same_page)
{
    static const uint8_t event[100 * KIB];
    const struct stream_entry small = {.record.event = {event, 100}},
                              large = {.record.event = {event, sizeof(event)}};
    const struct stream_entry entries[] = {small, large, large, large, small};
    const struct stream_segment segment = {.n = N_ELEMENTS(entries), .entries = entries};
    struct stream_answer answers[2];

    for (int i = 0; i < 2; i++) {
        const struct stream_question question = {.kind = STREAM_RECORDS, .is_witness = i == 1};
        stream_answer_init(&answers[i], 0);
        stream_answer_add(&answers[i], &question, &segment);
        ck_assert_uint_eq(answers[i].n_items, 4);
    }
    ck_assert_uint_gt(answers[0].items.size, 3 * sizeof(event));
    ck_assert_uint_lt(answers[1].items.size, KIB);
    ck_assert_mem_eq(answers[0].items.data, answers[1].items.data, 100);
    stream_answer_release(&answers[0]);
    stream_answer_release(&answers[1]);
}
END_TEST

START_TEST(a_bad_question_names_its_flaw)
{
    static const char *const rows[][2] = {
        {"", "the arguments"},
        {"[]", "the arguments"},
        {"{\"from\":0}", "kind"},
        {"{\"kind\":\"all\",\"from\":0}", "kind"},
        {"{\"kind\":\"changes\"}", "from"},
        {"{\"kind\":\"changes\",\"from\":-1}", "from"},
        {"{\"kind\":\"changes\",\"from\":0,\"namespace\":7}", "namespace"},
        {"{\"kind\":\"changes\",\"from\":0,\"wait_ms\":10001}", "wait_ms"},
        {"{\"kind\":\"changes\",\"from\":0,\"filter\":\"012345\"}", "filter"},
        {"{\"kind\":\"changes\",\"from\":0,\"filter\":7}", "filter"},
    };
    struct stream_question question;

    for (size_t i = 0; i < N_ELEMENTS(rows); i++) {
        const char *flaw = read_question(rows[i][0], &question);
        ck_assert_msg(flaw != nullptr && strncmp(flaw, rows[i][1], strlen(rows[i][1])) == 0, "%s",
                      rows[i][0]);
    }
}
END_TEST

UNIT_MAIN("stream_answer", nullptr, teardown, {
    tcase_add_test(tc, every_record_on_the_shelf_is_found);
    tcase_add_test(tc, the_shelf_is_bounded);
    tcase_add_test(tc, a_filter_selects_by_name_prefix_or_type);
    tcase_add_test(tc, a_full_page_ends_after_its_last_item);
    tcase_add_test(tc, a_witness_sends_digests_of_the_same_page);
    tcase_add_test(tc, a_bad_question_names_its_flaw);
})
