/* block_fetch: the window, and what each role does about a peer that fails. test_catch_up.c runs
 * the parallel role against liars until a chain is fetched. */
#include "common/pure/fetch/block_fetch.h"

#include "tests/support/unit.h"

constexpr unsigned N = 4;
constexpr unsigned ALL_HEARD = 0xeu;
constexpr unsigned TIP = 5000;

static struct block_fetch fetch;
static struct strikes strikes;

struct sent {
    uint32_t peer; /* SOURCE_NONE: nothing was asked */
    struct wire_range_request request;
};

static void begin(enum block_fetch_role role)
{
    strikes = (struct strikes){.peers = {{0}}};
    fetch = (struct block_fetch){.now_ms = 5000};
    block_fetch_init(&fetch, &(struct block_fetch_config){role, &strikes, 0, N});
    sources_hear(&fetch.sources, ALL_HEARD);
    block_fetch_begin(&fetch, 0);
}

static struct sent ask(void)
{
    struct sent sent = {.peer = SOURCE_NONE};
    struct range_slot *slot = block_fetch_choose(&fetch, &sent.peer);

    if (slot != nullptr)
        sent.request = block_fetch_ask(&fetch, slot, sent.peer);
    return sent;
}

/* The last resort names each range itself, and the parallel role slides its window. */
static struct sent ask_first(void)
{
    if (fetch.role == BLOCK_FETCH_LAST_RESORT)
        (void)block_fetch_want(&fetch, 1, RANGE_ASKED);
    else
        block_fetch_slide(&fetch, 0, TIP);
    return ask();
}

static struct range_slot *answer(struct sent sent, uint32_t n_blocks)
{
    const struct wire_range range = {.request = sent.request.request, .blocks.n = n_blocks};

    return block_fetch_take(&fetch, sent.peer, &range);
}

static bool is_paused(uint32_t peer)
{
    return fetch.sources.peers[peer].pause_ms > fetch.now_ms;
}

static void assert_asks(struct sent sent, uint32_t peer, uint64_t from, uint64_t n_blocks)
{
    ck_assert_uint_eq(sent.peer, peer);
    ck_assert_uint_eq(sent.request.from_height, from);
    ck_assert_uint_eq(sent.request.max_blocks, n_blocks);
}

/* ---- the window ---- */

START_TEST(the_window_covers_the_gap_and_peers_take_turns)
{
    begin(BLOCK_FETCH_PARALLEL);
    block_fetch_slide(&fetch, 10, 10 + 3 * RANGE_ASKED + 1);
    for (uint32_t i = 0; i < 4; i++)
        assert_asks(ask(), 1 + i % 3, 11 + i * RANGE_ASKED, RANGE_ASKED);
    ck_assert_uint_eq(ask().peer, SOURCE_NONE);
}
END_TEST

START_TEST(a_full_window_moves_only_when_blocks_are_committed)
{
    begin(BLOCK_FETCH_PARALLEL);
    block_fetch_slide(&fetch, 0, TIP);
    for (uint32_t i = 0; i < BLOCK_FETCH_SLOTS; i++)
        ck_assert_ptr_nonnull(answer(ask(), RANGE_ASKED));
    block_fetch_slide(&fetch, RANGE_ASKED - 1, TIP);
    ck_assert_uint_eq(ask().peer, SOURCE_NONE);
    block_fetch_slide(&fetch, RANGE_ASKED, TIP);
    assert_asks(ask(), 1, BLOCK_FETCH_SLOTS * RANGE_ASKED + 1, RANGE_ASKED);
}
END_TEST

START_TEST(ranges_are_delivered_in_order)
{
    begin(BLOCK_FETCH_PARALLEL);
    const struct sent first = ask_first();
    const struct range_slot *later = answer(ask(), RANGE_ASKED);
    ck_assert_ptr_null(block_fetch_next_ready(&fetch, 0));
    const struct range_slot *earlier = answer(first, RANGE_ASKED);
    ck_assert_ptr_nonnull(earlier);
    ck_assert_ptr_eq(block_fetch_next_ready(&fetch, 0), earlier);
    block_fetch_slide(&fetch, RANGE_ASKED, TIP);
    ck_assert_ptr_eq(block_fetch_next_ready(&fetch, RANGE_ASKED), later);
}
END_TEST

START_TEST(the_rest_of_a_short_range_is_asked_of_another_peer)
{
    begin(BLOCK_FETCH_PARALLEL);
    struct range_slot *slot = answer(ask_first(), 28);
    ck_assert_uint_eq(slot->last, 28);
    ck_assert(is_paused(1));
    block_fetch_settle(&fetch, slot, RANGE_USED);
    block_fetch_slide(&fetch, 28, TIP);
    assert_asks(ask(), 2, 29, RANGE_ASKED - 28);
}
END_TEST

START_TEST(large_blocks_are_asked_for_in_several_frames_at_once)
{
    begin(BLOCK_FETCH_PARALLEL);
    const struct sent first = ask_first();
    assert_asks(ask(), 2, RANGE_ASKED + 1, RANGE_ASKED);
    const struct wire_range full = {.request = first.request.request,
                                    .blocks = {.n = 3, .raw.size = RANGE_ANSWER_READ_MAX}};
    ck_assert_ptr_nonnull(block_fetch_take(&fetch, first.peer, &full));
    block_fetch_slide(&fetch, 0, TIP);
    const struct sent second = ask();
    assert_asks(second, 3, 4, 3);
    assert_asks(ask(), 1, 7, 3);
    assert_asks(ask(), 2, 10, 3);

    /* The ranges grow again when the blocks are small. */
    ck_assert_ptr_nonnull(answer(second, 3));
    block_fetch_slide(&fetch, 6, TIP);
    assert_asks(ask(), 3, 4 + 3 * (BLOCK_FETCH_SLOTS - 2), 6);
}
END_TEST

static const struct short_row {
    uint64_t tip;
    uint32_t n_blocks;
    size_t size;
    bool is_paused;
} short_rows[] = {
    {TIP, RANGE_ASKED, 0, false},
    {TIP, RANGE_ASKED - 1, RANGE_ANSWER_READ_MAX / 2 - 1, true},
    {TIP, 1, RANGE_ANSWER_READ_MAX / 2, false},
    {100, 100, 0, false},
    {100, 99, 0, true},
    {100, 0, RANGE_ANSWER_READ_MAX, true},
};

START_TEST(a_peer_may_stop_at_the_tip_or_at_a_full_frame)
{
    const struct short_row *row = &short_rows[_i];

    begin(BLOCK_FETCH_PARALLEL);
    block_fetch_slide(&fetch, 0, row->tip);
    const struct wire_range range = {.request = ask().request.request,
                                     .blocks = {.n = row->n_blocks, .raw.size = row->size}};
    ck_assert_ptr_nonnull(block_fetch_take(&fetch, 1, &range));
    ck_assert(is_paused(1) == row->is_paused);
}
END_TEST

START_TEST(nothing_is_asked_that_is_committed_or_beyond_the_tip)
{
    begin(BLOCK_FETCH_PARALLEL);
    block_fetch_slide(&fetch, 0, RANGE_ASKED);
    block_fetch_slide(&fetch, 1, RANGE_ASKED);
    assert_asks(ask(), 1, 2, RANGE_ASKED - 1);
    ck_assert_uint_eq(ask().peer, SOURCE_NONE);
}
END_TEST

START_TEST(a_late_range_is_asked_again_and_the_first_answer_counts)
{
    begin((enum block_fetch_role)_i);
    const struct sent slow = ask_first();
    fetch.now_ms += fetch.sources.config.limits.patience_min_ms;
    ck_assert_uint_eq(block_fetch_expire(&fetch), SOURCE_NONE);
    ck_assert_uint_eq(fetch.n_overdue, 1);
    const struct sent again = ask();
    assert_asks(again, 2, 1, RANGE_ASKED);
    ck_assert_uint_eq(answer(slow, RANGE_ASKED)->peer, 1);
    ck_assert_ptr_null(answer(again, RANGE_ASKED));
}
END_TEST

/* ---- both roles ---- */

START_TEST(only_the_asked_peer_can_answer_and_only_during_the_run)
{
    begin((enum block_fetch_role)_i);
    const struct sent sent = ask_first();
    ck_assert_ptr_null(answer((struct sent){2, sent.request}, 1));
    ck_assert_ptr_null(answer((struct sent){1, {.request = sent.request.request + 1}}, 1));
    block_fetch_end(&fetch);
    ck_assert_ptr_null(answer(sent, 1));
    block_fetch_slide(&fetch, 0, TIP);
    ck_assert_uint_eq(ask().peer, SOURCE_NONE);
}
END_TEST

START_TEST(a_peer_that_has_pruned_is_passed_over_without_blame)
{
    begin((enum block_fetch_role)_i);
    const struct sent sent = ask_first();
    block_fetch_pruned(&fetch, 1,
                       &(struct wire_pruned){.request = sent.request.request, .floor = 1});
    ck_assert_uint_eq(fetch.n_failures, 0);
    ck_assert_uint_eq(sources_pruned(&fetch.sources, 1), 1u << 1);
    fetch.sources.next = 1;
    assert_asks(ask(), 2, 1, RANGE_ASKED);
}
END_TEST

enum failure { REFUSED, USELESS, FALSE_FLOOR, UNSENT };

static const struct failure_row {
    enum block_fetch_role role;
    enum failure failure;
    bool is_struck, is_paused;
} failure_rows[] = {
    {BLOCK_FETCH_PARALLEL, REFUSED, true, false},
    {BLOCK_FETCH_PARALLEL, USELESS, false, true},
    {BLOCK_FETCH_PARALLEL, FALSE_FLOOR, false, true},
    {BLOCK_FETCH_PARALLEL, UNSENT, false, true},
    {BLOCK_FETCH_LAST_RESORT, REFUSED, false, false},
    {BLOCK_FETCH_LAST_RESORT, USELESS, false, false},
    {BLOCK_FETCH_LAST_RESORT, FALSE_FLOOR, false, false},
};

static void fail_request(struct sent sent, enum failure failure)
{
    switch (failure) {
    case REFUSED:
        block_fetch_refuse(&fetch, answer(sent, RANGE_ASKED), STRIKE_BAD_BLOCKS);
        break;
    case USELESS:
        block_fetch_settle(&fetch, answer(sent, RANGE_ASKED), RANGE_USELESS);
        break;
    case FALSE_FLOOR:
        block_fetch_pruned(&fetch, sent.peer,
                           &(struct wire_pruned){.request = sent.request.request});
        break;
    case UNSENT:
        block_fetch_unsent(&fetch, sent.peer, sent.request.request);
        break;
    }
}

START_TEST(after_a_failure_the_next_peer_is_asked)
{
    const struct failure_row *row = &failure_rows[_i];

    begin(row->role);
    fail_request(ask_first(), row->failure);
    ck_assert(strikes_is_out(&strikes, 1, fetch.now_ms) == row->is_struck);
    ck_assert(is_paused(1) == row->is_paused);
    ck_assert_uint_eq(fetch.n_failures, !row->is_struck);
    assert_asks(ask(), 2, 1, RANGE_ASKED);
}
END_TEST

START_TEST(a_withheld_range_is_a_strike_in_parallel)
{
    begin(BLOCK_FETCH_PARALLEL);
    (void)ask_first();
    (void)answer(ask(), RANGE_ASKED);
    fetch.now_ms += planner_parallel_limits.lost_ms;
    ck_assert_uint_eq(block_fetch_expire(&fetch), 1);
    ck_assert_int_eq(strikes.peers[1].last, STRIKE_WITHHELD);
    ck_assert_uint_eq(block_fetch_expire(&fetch), SOURCE_NONE);
}
END_TEST

START_TEST(a_silent_line_is_no_peers_fault)
{
    const enum block_fetch_role role = (enum block_fetch_role)_i;

    begin(role);
    (void)ask_first();
    fetch.now_ms += planner_parallel_limits.lost_ms;
    ck_assert_uint_eq(block_fetch_expire(&fetch), SOURCE_NONE);
    ck_assert_uint_eq(strikes.peers[1].total, 0);
    ck_assert_uint_eq(fetch.n_failures, role == BLOCK_FETCH_LAST_RESORT);
    ck_assert_uint_eq(ask().peer, 2);
}
END_TEST

/* ---- the last resort ---- */

START_TEST(the_last_resort_pauses_peers_only_while_it_is_stuck)
{
    begin(BLOCK_FETCH_LAST_RESORT);
    for (uint32_t i = 0; i <= 2 * N; i++) {
        ck_assert(!block_fetch_is_stuck(&fetch));
        const struct sent sent = ask_first();
        block_fetch_settle(&fetch, answer(sent, 0), RANGE_USELESS);
        ck_assert(!is_paused(sent.peer));
    }
    ck_assert(block_fetch_is_stuck(&fetch));
    const struct sent sent = ask_first();
    fail_request(sent, USELESS);
    ck_assert(is_paused(sent.peer));
    block_fetch_settle(&fetch, answer(ask_first(), 1), RANGE_USED);
    ck_assert(!block_fetch_is_stuck(&fetch));
}
END_TEST

static struct sent ask_ahead(const struct range_slot *ready)
{
    struct range_slot *next = block_fetch_want(&fetch, ready->last + 1, RANGE_ASKED);

    return (struct sent){ready->peer, block_fetch_ask(&fetch, next, ready->peer)};
}

START_TEST(a_peer_reads_ahead_until_one_of_its_ranges_is_refused)
{
    begin(BLOCK_FETCH_LAST_RESORT);
    struct range_slot *ready = answer(ask_first(), RANGE_ASKED);
    for (uint32_t i = 1; i <= 2 * BLOCK_FETCH_SLOTS; i++) {
        const struct sent ahead = ask_ahead(ready);
        assert_asks(ahead, 1, i * RANGE_ASKED + 1, RANGE_ASKED);
        ck_assert_uint_eq(ready->to, i * RANGE_ASKED);
        block_fetch_settle(&fetch, ready, RANGE_USED);
        ck_assert_uint_eq(ask().peer, SOURCE_NONE); /* one request at a time */
        ready = answer(ahead, RANGE_ASKED);
    }
    const struct sent ahead = ask_ahead(ready);
    block_fetch_refuse(&fetch, ready, STRIKE_BAD_BLOCKS);
    ck_assert_ptr_null(answer(ahead, RANGE_ASKED));
    assert_asks(ask_first(), 2, 1, RANGE_ASKED);
}
END_TEST

/* RESEND 3 */
START_TEST(the_peer_of_an_unproven_range_is_asked_for_one_outline)
{
    begin(BLOCK_FETCH_LAST_RESORT);
    struct range_slot *slot = answer(ask_first(), 2);
    ck_assert(!slot->is_outline);
    block_fetch_settle(&fetch, slot, RANGE_UNPROVEN);
    const struct sent sent = ask_first();
    ck_assert_uint_eq(sent.peer, 1);
    ck_assert(fetch.is_outline);
    if (_i == 0) {
        ck_assert(answer(sent, 3)->is_outline);
    } else if (_i == 1) {
        block_fetch_pruned(&fetch, 1,
                           &(struct wire_pruned){.request = sent.request.request, .floor = 1});
    } else {
        fetch.now_ms += planner_serial_limits.patience_min_ms;
        (void)block_fetch_expire(&fetch);
    }
    ck_assert(!fetch.is_outline);
}
END_TEST

/* An epoch can end within a range, while that range is being committed. */
START_TEST(new_places_forget_the_requests_but_not_the_ready_range)
{
    begin(BLOCK_FETCH_LAST_RESORT);
    struct range_slot *ready = answer(ask_first(), RANGE_ASKED);
    const struct sent ahead = ask_ahead(ready);
    block_fetch_init(&fetch, &(struct block_fetch_config){BLOCK_FETCH_LAST_RESORT, &strikes, 2, N});
    ck_assert_ptr_eq(block_fetch_next_ready(&fetch, 0), ready);
    block_fetch_settle(&fetch, ready, RANGE_USED);
    ck_assert_ptr_null(answer(ahead, RANGE_ASKED));
    ck_assert(fetch.is_active);
    assert_asks(ask_first(), 3, 1, RANGE_ASKED);
}
END_TEST

UNIT_MAIN("block_fetch", nullptr, nullptr, {
    tcase_add_test(tc, the_window_covers_the_gap_and_peers_take_turns);
    tcase_add_test(tc, a_full_window_moves_only_when_blocks_are_committed);
    tcase_add_test(tc, ranges_are_delivered_in_order);
    tcase_add_test(tc, large_blocks_are_asked_for_in_several_frames_at_once);
    tcase_add_test(tc, the_rest_of_a_short_range_is_asked_of_another_peer);
    tcase_add_loop_test(tc, a_peer_may_stop_at_the_tip_or_at_a_full_frame, 0,
                        N_ELEMENTS(short_rows));
    tcase_add_test(tc, nothing_is_asked_that_is_committed_or_beyond_the_tip);
    tcase_add_loop_test(tc, a_late_range_is_asked_again_and_the_first_answer_counts, 0, 2);
    tcase_add_loop_test(tc, only_the_asked_peer_can_answer_and_only_during_the_run, 0, 2);
    tcase_add_loop_test(tc, a_peer_that_has_pruned_is_passed_over_without_blame, 0, 2);
    tcase_add_loop_test(tc, after_a_failure_the_next_peer_is_asked, 0, N_ELEMENTS(failure_rows));
    tcase_add_test(tc, a_withheld_range_is_a_strike_in_parallel);
    tcase_add_loop_test(tc, a_silent_line_is_no_peers_fault, 0, 2);
    tcase_add_test(tc, the_last_resort_pauses_peers_only_while_it_is_stuck);
    tcase_add_test(tc, a_peer_reads_ahead_until_one_of_its_ranges_is_refused);
    tcase_add_loop_test(tc, the_peer_of_an_unproven_range_is_asked_for_one_outline, 0, 3);
    tcase_add_test(tc, new_places_forget_the_requests_but_not_the_ready_range);
})
