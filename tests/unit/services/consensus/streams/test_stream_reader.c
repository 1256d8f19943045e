/* stream_reader, stream_answer, record_right: what records give a key that reads by prefix. */
#include "services/consensus/streams/stream_reader.h"

#include <stdio.h>

#include "services/consensus/reads/prove/record_right.h"
#include "services/consensus/streams/stream_answer.h"
#include "tests/support/prefix_rig.h"

/* One bundle, with the records that its execution has made. */
static struct {
    struct bundle_view bundle;
    struct ledger_block block;
    struct records records;
    struct stream_entry entries[16];
    struct stream_segment segment;
} last;

static void execute(struct world *world)
{
    last.bundle = world->bundles[0];
    const struct executed *executed = world_apply(world);
    last.block = (struct ledger_block){world->height, &last.bundle, 1};
    ck_assert_uint_eq(executed->n_applied, last.bundle.events.n);
    ck_assert_int_eq(records_begin(&last.records, execution_ledger(world->execution), &last.block,
                                   executed->outcomes),
                     RECORDS_OK);
    struct records walk = last.records;
    last.segment = (struct stream_segment){
        .n = stream_entries_read(&walk, text("kernel"), last.entries, N_ELEMENTS(last.entries)),
        .entries = last.entries};
}

/* bolt takes a private lease and a shared one, and writes two objects in one transaction. */
static struct world *world_after_bolts_work(void)
{
    static struct object_edits edits;
    struct world *world = world_of_prefixes();

    edits = (struct object_edits){2, {put_of("bolt/value", 1), put_of("locks/value", 1)}};
    (void)world_bundle(world, BOLT);
    world_event(world, EVENT(LeaseIssued, text("bolt/lease"), text("h"), .ttl_ms = LONG_MS));
    world_event(world, EVENT(LeaseIssued, text("locks/lease"), text("h"), .ttl_ms = LONG_MS));
    add_edits(world, &edits, 0);
    execute(world);
    return world;
}

static bool contains(struct span bytes, const char *word)
{
    return memmem(bytes.data, bytes.size, word, strlen(word)) != nullptr;
}

START_TEST(a_question_names_a_readable_prefix_or_has_its_hash)
{
    const struct read_scope scope = scope_of(world_of_prefixes(), ACME);
    static struct stream_question question;

    ck_assert(stream_reader_may_ask(&scope, &question)); /* it gets what it may read */
    ck_assert(!stream_reader_may_ask(&(struct read_scope){.extent = EXTENT_NOTHING}, &question));
    stream_filter_add_prefix(&question.filter, text("acme/"));
    stream_filter_add_prefix(&question.filter, text("locks/"));
    ck_assert(stream_reader_may_ask(&scope, &question));
    stream_filter_add_prefix(&question.filter, text("bolt/"));
    ck_assert(!stream_reader_may_ask(&scope, &question));
    question.filter = (struct stream_filter){.n = 0};
    stream_filter_add_prefix(&question.filter, text("acme/x/"));
    ck_assert(!stream_reader_may_ask(&scope, &question));
    (void)snprintf(question.within, sizeof(question.within), "acme/x/");
    ck_assert(stream_reader_may_ask(&scope, &question));
}
END_TEST

START_TEST(only_a_key_in_the_file_asks_for_what_t0_has_approved)
{
    const struct world *world = world_of_prefixes();
    const struct read_scope member = scope_of(world, ACME), worker = scope_of(world, WORKER);
    static struct stream_question question;

    stream_filter_add(&question.filter, stream_key_of_type(EVENT_RootActsApproved));
    ck_assert(stream_reader_may_ask(&member, &question));
    ck_assert(!stream_reader_may_ask(&worker, &question));
    stream_filter_add(&question.filter, stream_key_of_type(EVENT_LeaseIssued));
    ck_assert(stream_reader_may_ask(&member, &question));
    ck_assert(!stream_reader_may_ask(&worker, &question));
}
END_TEST

/* The filter selects everything, as that of a reader may who lies about its prefix. */
START_TEST(a_page_has_only_readable_names)
{
    const struct stream_question question = {.kind = (enum stream_kind)_i};
    const struct read_scope scope = scope_of(world_after_bolts_work(), ACME);
    const struct eras eras = {.n = 1};

    for (int is_limited = 0; is_limited < 2; is_limited++) {
        struct stream_answer answer;
        stream_answer_init(&answer, 0);
        answer.eras = &eras;
        answer.scope = is_limited ? &scope : nullptr;
        stream_answer_add(&answer, &question, &last.segment);
        const struct span items = span_of(answer.items.data, answer.items.size);
        ck_assert_uint_eq(answer.page.end, last.segment.n);
        ck_assert_int_eq(contains(items, "bolt/"), !is_limited);
        ck_assert_int_eq(contains(items, "locks/lease"), _i != STREAM_OBJECTS);
        ck_assert_int_eq(contains(items, "locks/value"), _i != STREAM_CHANGES);
        if (is_limited)
            ck_assert_uint_eq(answer.n_items, _i == STREAM_RECORDS ? 2 : 1);
        stream_answer_release(&answer);
    }
}
END_TEST

static void expect_event(const struct read_scope *scope, struct span stored, struct span shown)
{
    const struct stream_entry entry = {.record.event = stored, .topic = stream_topic_of(stored)};
    struct buf room;

    buf_init(&room, MIB);
    ck_assert(span_eq(stream_reader_event(scope, &entry, &room), shown));
    buf_release(&room);
}

START_TEST(a_record_about_several_objects_keeps_its_readable_writes)
{
    struct world *world = world_after_bolts_work();
    const struct read_scope scope = scope_of(world, ACME), signer = scope_of(world, BOLT);
    const struct object_edit hidden = put_of("bolt/x", 1), own = put_of("acme/x", 2);
    const struct span nothing = text(""), whole = TRANSACTION(COMPARE("acme/y"), own);
    const struct stream_entry grant = {
        .record = {.bundle = &last.bundle, .event = record_of(GRANT("w", OTHER))}};

    ck_assert(span_eq(stream_reader_event(&signer, &grant, nullptr), grant.record.event));
    ck_assert_uint_eq(stream_reader_event(&scope, &grant, nullptr).size, 0);
    expect_event(&scope, whole, whole);
    expect_event(&scope, TRANSACTION(COMPARE("acme/y"), hidden, own, delete_of("locks/x")),
                 TRANSACTION(own, delete_of("locks/x")));
    expect_event(&scope, TRANSACTION(COMPARE("acme/y"), hidden), nothing);
    expect_event(&scope, REMOVAL("acme/x bolt/x locks/x"), REMOVAL("acme/x locks/x"));
    expect_event(&scope, REMOVAL("bolt/x bolt/y"), nothing);
    expect_event(&scope, RELEASE("bolt/x"), nothing);
}
END_TEST

/* A grant is followed by the record that names its party, which has no name of its own. */
START_TEST(a_supplement_is_read_like_the_record_before_it)
{
    struct world *world = world_after_bolts_work();
    const struct read_scope acme = scope_of(world, ACME), bolt = scope_of(world, BOLT),
                            stranger = scope_of(world, STRANGER);

    ck_assert_uint_eq(last.segment.n, 5);
    for (uint64_t i = 0; i < last.segment.n; i++) {
        ck_assert_int_eq(record_right_to_record(&acme, &last.records, text("kernel"), i),
                         i == 2 || i == 3);
        ck_assert(record_right_to_record(&bolt, &last.records, text("kernel"), i));
        ck_assert(record_right_to_record(&READ_SCOPE_ALL, &last.records, text("kernel"), i));
        ck_assert(!record_right_to_record(&stranger, &last.records, text("kernel"), i));
    }
    ck_assert(!record_right_to_record(&bolt, &last.records, text("payments"), 0));
}
END_TEST

static bool reads_bundle(const struct world *world, unsigned int actor)
{
    const struct read_scope scope = scope_of(world, actor);

    return record_right_to_bundle(&scope, &last.bundle);
}

START_TEST(a_bundle_needs_all_of_its_events)
{
    struct world *world = world_after_bolts_work();

    ck_assert(reads_bundle(world, BOLT) && !reads_bundle(world, ACME));
    ck_assert(!reads_bundle(world, STRANGER));
    ck_assert(record_right_to_bundle(&READ_SCOPE_ALL, &last.bundle));
    (void)world_bundle(world, BOLT);
    world_event(world, EVENT(LeaseIssued, text("locks/2"), text("h"), .ttl_ms = LONG_MS));
    execute(world);
    ck_assert(reads_bundle(world, ACME) && !reads_bundle(world, WORKER));
    begin_acts(world);
    world_event(world, GRANT_BELOW("@core:own", THIRD, "core/"));
    approve_acts(world, next_number(world), 2);
    execute(world);
    ck_assert(reads_bundle(world, ACME) && !reads_bundle(world, WORKER));
}
END_TEST

/* The end of a lease is derived too, but has a name. */
START_TEST(a_derived_record_with_a_name_is_no_supplement)
{
    struct world *world = world_of_prefixes();

    EXPECT(do_issue(world, BOLT, "locks/short", 1000), APPLIED);
    world->time_ms += 2000;
    (void)world_bundle(world, BOLT);
    world_event(world, GRANT_BELOW("more", OTHER, "bolt/"));
    execute(world);
    const struct read_scope scope = scope_of(world, ACME);
    for (uint64_t i = 0; i < last.segment.n; i++)
        ck_assert_int_eq(record_right_to_record(&scope, &last.records, text("kernel"), i),
                         last.entries[i].topic.type == EVENT_LeaseExpired);
    ck_assert_uint_eq(last.segment.n, 2);
}
END_TEST

UNIT_MAIN("stream_reader", nullptr, worlds_end, {
    tcase_add_test(tc, a_question_names_a_readable_prefix_or_has_its_hash);
    tcase_add_test(tc, only_a_key_in_the_file_asks_for_what_t0_has_approved);
    tcase_add_loop_test(tc, a_page_has_only_readable_names, 0, STREAM_KINDS);
    tcase_add_test(tc, a_record_about_several_objects_keeps_its_readable_writes);
    tcase_add_test(tc, a_supplement_is_read_like_the_record_before_it);
    tcase_add_test(tc, a_bundle_needs_all_of_its_events);
    tcase_add_test(tc, a_derived_record_with_a_name_is_no_supplement);
})
