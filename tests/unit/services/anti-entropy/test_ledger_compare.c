/* Two ledgers of a few thousand blocks, which answer as nodes do, truly or not. */
#include "services/anti-entropy/core/ledger_compare.h"

#include <stdio.h>

#include "common/pure/base/hash.h"
#include "tests/support/good_certs.h"
#include "tests/support/unit.h"

constexpr unsigned BLOCKS_MAX = 5000;
constexpr unsigned PER_BLOCK = 3;

/* Block h holds the records (h - 1) * PER_BLOCK and on. */
static struct world {
    struct hash genesis;
    uint64_t top;
    uint64_t floor;
    uint64_t other_from; /* records from this number on are others; UINT64_MAX: none */
    uint64_t cited;      /* the height that a proof covers; 0: there is no proof */
    struct hash chains[BLOCKS_MAX + 1];
    struct hash trees[BLOCKS_MAX + 1];
    /* Lies: */
    bool is_record_hidden;
    bool is_proof_foreign;
    const struct world *proves; /* whose ledger its proof is of; nullptr: its own */
} own, theirs;

static struct ledger_compare compare;
static uint32_t n_questions;

static struct span kernel(void)
{
    return span_of("kernel", 6);
}

/* Its text says which one it is. */
static struct span event_of(const struct world *world, uint64_t seq, char out[32])
{
    int n = snprintf(out, 32, "%s%llu", seq >= world->other_from ? "other" : "event",
                     (unsigned long long)seq);
    return span_of(out, (size_t)n);
}

/* The records of the block that begins with this one. */
static void records_of(const struct world *world, uint64_t first_seq,
                       uint8_t out[PER_BLOCK * LEDGER_RECORD_BYTES])
{
    char text[32];

    for (uint64_t i = 0; i < PER_BLOCK; i++) {
        const struct ledger_record record = {
            .subject = ledger_derived_subject(event_of(world, first_seq + i, text)), .index = i};
        ledger_record_encode(&record, &out[i * LEDGER_RECORD_BYTES]);
    }
}

static void make(struct world *world, uint64_t top, uint64_t other_from)
{
    struct ledger_head head = {.space = "kernel"};

    *world = (struct world){.top = top, .other_from = other_from};
    merkle_frontier_init(&head.tree);
    for (uint64_t height = 1; height <= top; height++) {
        uint8_t records[PER_BLOCK * LEDGER_RECORD_BYTES];
        records_of(world, head.n_records, records);
        ledger_append(&head, height, span_of(records, sizeof(records)));
        world->chains[height] = head.chain;
        world->trees[height] = merkle_frontier_root(&head.tree);
    }
}

/* ---- answers ---- */

static struct span prove(const struct world *world, uint8_t out[LEDGER_PROOF_BYTES_MAX])
{
    const struct ledger_position head = {kernel(), world->cited * PER_BLOCK,
                                         world->chains[world->cited], world->trees[world->cited]};
    struct commit_proof certificate = good.by_cc;
    struct merkle_path path;
    struct wire_ledger_proof proof = {.authority_root = filled(1)};
    uint8_t header[HEADER_BYTES_MAX], bytes[QC_BYTES_MAX];

    ledger_proof_place(&head, 1, 0, &path, &proof);
    const struct hash leaf = ledger_position_hash(&head);
    proof.ledger_root = merkle_leaf(span_of(leaf.b, sizeof(leaf.b)));
    const struct wire_header cites = {
        .rank = {2, 5, 2},
        .height = world->cited + 1,
        .prev_height = world->cited,
        .prev_root = world->is_proof_foreign
                         ? filled(7)
                         : state_root_of(&proof.authority_root, &proof.ledger_root),
    };
    proof.header = span_of(header, header_encode(&cites, header));
    certificate.cc.block = header_id(&cites);
    sign_cc(&certificate.cc);
    certificate.cc.sigs[1] = (struct sig){{0}};
    proof.certificate = span_of(bytes, commit_proof_encode(&certificate, bytes, sizeof(bytes)));
    return span_of(out, wire_encode(WIRE_ledger_proof, &proof, out, LEDGER_PROOF_BYTES_MAX));
}

struct heads {
    struct wire_ledger_heads message;
    struct hash chains[LEDGER_POINTS_MAX];
    uint8_t proof[LEDGER_PROOF_BYTES_MAX];
};

static void answer_heads(const struct world *world, struct wire_ledger_query query,
                         struct heads *ret_heads)
{
    uint64_t high = query.high < world->top ? query.high : world->top;

    ret_heads->message = (struct wire_ledger_heads){
        .chain = world->genesis,
        .top = world->top,
        .high = high,
        .n_records = high * PER_BLOCK,
        .chains = span_of(ret_heads->chains, query.n_points * sizeof(struct hash)),
    };
    for (uint64_t i = 0; i < query.n_points; i++)
        ret_heads->chains[i] =
            world->chains[query.low + (high - query.low) * (i + 1) / query.n_points];
    if (query.is_proof_wanted && world->cited > 0)
        ret_heads->message.proof =
            prove(world->proves != nullptr ? world->proves : world, ret_heads->proof);
}

struct records {
    struct wire_block_records message;
    uint8_t records[PER_BLOCK * LEDGER_RECORD_BYTES];
    uint8_t entry[256];
};

static void answer_records(const struct world *world, const struct wire_records_query *query,
                           struct records *ret_records)
{
    uint64_t first_seq = (query->height - 1) * PER_BLOCK;
    struct wire_ledger_entry entry = {.index = query->seq % PER_BLOCK};
    char text[32];

    ret_records->message = (struct wire_block_records){.first_seq = first_seq};
    if (query->is_entry_wanted) {
        entry.derived = event_of(world, query->seq, text);
        if (world->is_record_hidden)
            entry.derived = span_of("none", 4);
        ret_records->message.entry = span_of(
            ret_records->entry, wire_encode(WIRE_ledger_entry, &entry, ret_records->entry, 256));
        return;
    }
    records_of(world, first_seq, ret_records->records);
    ret_records->message.records = span_of(ret_records->records, sizeof(ret_records->records));
}

/* ---- a comparison, as ledger_diff.c carries it out ---- */

static void ask_heads(void)
{
    static struct heads mine, other;
    struct wire_ledger_query query = ledger_compare_heads(&compare);

    answer_heads(&theirs, query, &other);
    if (other.message.high < query.high)
        query.high = other.message.high;
    answer_heads(&own, query, &mine);
    ledger_compare_take_heads(&compare, &mine.message, &other.message);
}

static void ask_records(void)
{
    static struct records mine, other;
    const struct wire_records_query query = ledger_compare_records(&compare);

    answer_records(&theirs, &query, &other);
    answer_records(&own, &query, &mine);
    ledger_compare_take_records(&compare, &mine.message, &other.message);
}

/* As a node does: for the lowest height that the question needs. */
static bool tells_floor(const struct world *world)
{
    const struct wire_ledger_query query = ledger_compare_heads(&compare);
    const uint64_t high = query.high < theirs.top ? query.high : theirs.top;
    const bool is_pruned = compare.stage == COMPARE_RECORDS || compare.stage == COMPARE_ENTRY
                               ? compare.high <= world->floor
                               : query.low + (high - query.low) / query.n_points < world->floor;

    if (is_pruned)
        ledger_compare_take_floor(&compare, world->floor);
    return is_pruned;
}

static void run(void)
{
    n_questions = 0;
    ledger_compare_start(&compare, kernel(), &set, own.top);
    while (compare.stage != COMPARE_DONE) {
        ck_assert_uint_lt(n_questions, 12);
        n_questions++;
        if (own.floor + theirs.floor > 0 && (tells_floor(&theirs) || tells_floor(&own)))
            continue;
        if (compare.stage == COMPARE_RECORDS || compare.stage == COMPARE_ENTRY)
            ask_records();
        else
            ask_heads();
    }
}

/* ---- tests ---- */

START_TEST(equal_ledgers_take_one_question)
{
    static const struct row {
        uint64_t own, theirs;
    } rows[] = {{4000, 4000}, {4000, 3999}, {3999, 4000}, {1, 4000}, {4000, 0}, {0, 0}};
    const struct row *row = &rows[_i];

    make(&own, row->own, UINT64_MAX);
    make(&theirs, row->theirs, UINT64_MAX);
    run();
    ck_assert(compare.is_equal);
    ck_assert_uint_eq(n_questions, 1);
    ck_assert_uint_eq(compare.height, row->own < row->theirs ? row->own : row->theirs);
    ck_assert_uint_eq(compare.theirs.top, row->theirs);
    ck_assert_int_eq(compare.theirs.fault, COMPARE_NONE);
}
END_TEST

START_TEST(the_first_record_that_differs_is_found)
{
    static const uint64_t records[] = {0, 1, 2, 3, 47, 48, 5999, 6000, 11996, 11999};
    const uint64_t seq = records[_i];

    make(&own, 4000, UINT64_MAX);
    make(&theirs, 4003, seq);
    run();
    ck_assert(!compare.is_equal);
    ck_assert_uint_eq(compare.seq, seq);
    ck_assert_uint_eq(compare.high, seq / PER_BLOCK + 1);
    ck_assert(compare.own.is_shown && compare.theirs.is_shown);
    /* Nobody has a proof: nobody is accused. */
    ck_assert_int_eq(compare.own.fault, COMPARE_NONE);
    ck_assert_int_eq(compare.theirs.fault, COMPARE_NONE);
    ck_assert(!compare.is_forked);
}
END_TEST

START_TEST(a_hash_chain_that_its_records_do_not_give)
{
    make(&own, 900, UINT64_MAX);
    make(&theirs, 900, UINT64_MAX);
    for (uint64_t i = 500; i <= 900; i++)
        theirs.chains[i] = filled((uint8_t)i);
    run();
    ck_assert_uint_eq(compare.high, 500);
    ck_assert_int_eq(compare.theirs.fault, COMPARE_BROKEN_CHAIN);
    ck_assert_int_eq(compare.own.fault, COMPARE_NONE);
}
END_TEST

START_TEST(who_cannot_prove_its_ledger_is_named)
{
    make(&own, 900, UINT64_MAX);
    make(&theirs, 900, 1500);
    own.cited = theirs.cited = 890;
    theirs.is_proof_foreign = true;
    run();
    ck_assert_int_eq(compare.theirs.fault, COMPARE_UNPROVEN);
    ck_assert_int_eq(compare.own.fault, COMPARE_NONE);

    theirs.is_proof_foreign = false;
    own.is_proof_foreign = true;
    run();
    ck_assert_int_eq(compare.own.fault, COMPARE_UNPROVEN);
    ck_assert_int_eq(compare.theirs.fault, COMPARE_NONE);
    ck_assert(!compare.is_forked);
}
END_TEST

START_TEST(a_proof_of_another_ledger_than_the_one_shown)
{
    make(&own, 900, UINT64_MAX);
    make(&theirs, 900, 1500);
    own.cited = theirs.cited = 890;
    theirs.proves = &own;
    run();
    ck_assert_int_eq(compare.theirs.fault, COMPARE_CONTRADICTS);

    theirs.chains[890] = own.chains[890]; /* the truth where it is tested */
    run();
    ck_assert_int_eq(compare.theirs.fault, COMPARE_CONTRADICTS);
}
END_TEST

START_TEST(two_proven_ledgers_are_a_fork)
{
    make(&own, 900, UINT64_MAX);
    make(&theirs, 900, 1500);
    own.cited = 880;
    theirs.cited = 890;
    run();
    ck_assert(compare.is_forked);
    ck_assert_int_eq(compare.own.fault, COMPARE_NONE);
    ck_assert_int_eq(compare.theirs.fault, COMPARE_NONE);
}
END_TEST

START_TEST(a_proof_from_before_the_difference_says_nothing)
{
    make(&own, 900, UINT64_MAX);
    make(&theirs, 900, 2690);
    own.cited = theirs.cited = 890;
    run();
    ck_assert_uint_eq(compare.high, 897);
    ck_assert(!compare.is_forked);
    ck_assert(!compare.theirs.is_proven);
}
END_TEST

START_TEST(a_record_that_is_not_shown)
{
    make(&own, 90, UINT64_MAX);
    make(&theirs, 90, 100);
    theirs.is_record_hidden = true;
    run();
    ck_assert_int_eq(compare.theirs.fault, COMPARE_NO_RECORD);
    ck_assert(!compare.theirs.is_shown);
}
END_TEST

START_TEST(an_event_is_shown_in_its_bundle)
{
    const struct span events[] = {span_of("one", 3), span_of("two", 3)};
    const struct wire_bundle bundle = {.events = {.n = 2, .items = events}};
    uint8_t bytes[256];
    struct span event;
    struct wire_ledger_entry entry = {
        .position = 1, .bundle = span_of(bytes, wire_encode(WIRE_bundle, &bundle, bytes, 256))};

    ck_assert(ledger_entry_event(&entry, &event));
    ck_assert(span_eq(event, events[1]));
    entry.position = 2;
    ck_assert(!ledger_entry_event(&entry, &event));
    entry.bundle.size--;
    entry.position = 0;
    ck_assert(!ledger_entry_event(&entry, &event));
}
END_TEST

/* Answers that fit in form and say anything come to an end all the same. */
START_TEST(a_liar_cannot_keep_it_busy)
{
    make(&own, 4000, UINT64_MAX);
    make(&theirs, 4000, UINT64_MAX);
    for (uint64_t i = 1; i <= 4000; i++)
        if (fake_mix((uint64_t)_i, i) % 3 != 0)
            theirs.chains[i] = filled((uint8_t)(i + 1));
    theirs.chains[4000] = filled(9);
    run();
    ck_assert(!compare.is_equal);
    ck_assert_int_eq(compare.theirs.fault, COMPARE_BROKEN_CHAIN);
    ck_assert_int_eq(compare.own.fault, COMPARE_NONE);
}
END_TEST

START_TEST(answers_that_do_not_fit)
{
    static const struct row {
        uint64_t high, n;
    } rows[] = {{100, 0}, {100, 2}, {101, 1}};
    static struct heads mine;
    struct hash chains[2] = {{{0}}};

    make(&own, 100, UINT64_MAX);
    ledger_compare_start(&compare, kernel(), &set, own.top);
    answer_heads(&own, ledger_compare_heads(&compare), &mine);
    const struct wire_ledger_heads bad = {
        .top = 200,
        .high = rows[_i].high,
        .chains = span_of(chains, rows[_i].n * sizeof(struct hash)),
    };
    ledger_compare_take_heads(&compare, &mine.message, &bad);
    ck_assert_int_eq(compare.stage, COMPARE_DONE);
    ck_assert_int_eq(compare.theirs.fault, COMPARE_MALFORMED);
    ck_assert(!compare.is_equal);
}
END_TEST

START_TEST(another_cluster_is_told_at_once)
{
    make(&own, 100, UINT64_MAX);
    make(&theirs, 100, UINT64_MAX);
    theirs.genesis = filled(7);
    run();
    ck_assert_uint_eq(n_questions, 1);
    ck_assert_int_eq(compare.theirs.fault, COMPARE_OTHER_CLUSTER);
    ck_assert(!compare.is_equal);
}
END_TEST

/* They part in block 2,001. */
START_TEST(a_difference_has_a_place_only_above_both_floors)
{
    static const struct row {
        uint64_t own, theirs;
        bool is_placed;
    } rows[] = {{2000, 0, true},  {1000, 2000, true}, {2000, 500, true},
                {2001, 0, false}, {0, 2001, false},   {10, 4000, false}};
    const struct row *row = &rows[_i];

    make(&own, 4000, UINT64_MAX);
    make(&theirs, 4000, 2000 * PER_BLOCK + 1);
    own.floor = row->own;
    theirs.floor = row->theirs;
    run();
    ck_assert(!compare.is_equal && !compare.is_disjoint);
    ck_assert(compare.is_unplaced == !row->is_placed);
    ck_assert(row->is_placed ? compare.seq == 2000 * PER_BLOCK + 1 : compare.high >= 2001);
    ck_assert(compare.own.fault == COMPARE_NONE && compare.theirs.fault == COMPARE_NONE);
}
END_TEST

START_TEST(ledgers_compare_down_to_the_floor_itself)
{
    make(&own, 3000, UINT64_MAX);
    make(&theirs, 4000, UINT64_MAX);
    theirs.floor = 3000 + (uint64_t)_i;
    run();
    ck_assert(compare.is_equal == (_i == 0) && compare.is_disjoint == (_i == 1));
}
END_TEST

START_TEST(ever_higher_floors_come_to_an_end)
{
    make(&own, 4000, UINT64_MAX);
    make(&theirs, 4000, 9000);
    ledger_compare_start(&compare, kernel(), &set, own.top);
    ask_heads();
    for (uint64_t floor = 1; compare.stage != COMPARE_DONE; floor++) {
        ck_assert_uint_lt(floor, 10);
        ledger_compare_take_floor(&compare, floor);
    }
    ck_assert(compare.is_unplaced);
}
END_TEST

UNIT_MAIN("ledger_compare", all_good, nullptr, {
    tcase_add_loop_test(tc, equal_ledgers_take_one_question, 0, 6);
    tcase_add_loop_test(tc, the_first_record_that_differs_is_found, 0, 10);
    tcase_add_test(tc, a_hash_chain_that_its_records_do_not_give);
    tcase_add_test(tc, who_cannot_prove_its_ledger_is_named);
    tcase_add_test(tc, a_proof_of_another_ledger_than_the_one_shown);
    tcase_add_test(tc, two_proven_ledgers_are_a_fork);
    tcase_add_test(tc, a_proof_from_before_the_difference_says_nothing);
    tcase_add_test(tc, a_record_that_is_not_shown);
    tcase_add_test(tc, an_event_is_shown_in_its_bundle);
    tcase_add_loop_test(tc, a_liar_cannot_keep_it_busy, 0, 50);
    tcase_add_loop_test(tc, answers_that_do_not_fit, 0, 3);
    tcase_add_test(tc, another_cluster_is_told_at_once);
    tcase_add_loop_test(tc, a_difference_has_a_place_only_above_both_floors, 0, 6);
    tcase_add_loop_test(tc, ledgers_compare_down_to_the_floor_itself, 0, 2);
    tcase_add_test(tc, ever_higher_floors_come_to_an_end);
})
