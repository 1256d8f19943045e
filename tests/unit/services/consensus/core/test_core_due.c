/*
 * Blocks that are due because a lease ends (PROPOSE 4), and leaders that do not make them (TIMER
 * 3).
 */
#include "tests/support/unit.h"

#include "tests/support/core_solo_blocks.h"

constexpr unsigned STEP_MS = 50;
#define STALL_MS (2u * SOLO_PATIENCE_MS)

static uint64_t wall_ms(void)
{
    return SOLO_WALL_MS + solo.now_ms;
}

static void tell(struct due_block due)
{
    struct input input = {.kind = INPUT_PENDING, .from = VALIDATOR_NONE};

    input.pending.due = due;
    solo_say(&input);
}

/* The leader's block at height 1, committed and executed. */
static struct proposal lead_one_block(void)
{
    solo_start_as(SOLO_LEADER);
    solo_pend(true, false);
    struct proposal own = *solo_build(false);
    solo_pend(false, false);
    solo_certify(&own);
    solo_commit(&own);
    return own;
}

START_TEST(a_leader_proposes_once_when_its_clock_reaches_the_due_time)
{
    solo_start_as(SOLO_LEADER);
    const struct due_block due = {0, wall_ms() + 70, _i == 1};

    /* Even if the others' clocks are there already: an earlier block would end nothing. */
    tell(due);
    solo_tick(69);
    ck_assert(!solo.is_asked);
    ck_assert_uint_eq(core_deadline_ms(solo.core), solo.now_ms + 1);
    solo_tick(1);
    struct proposal own = *solo_build(true);
    ck_assert_uint_eq(own.header.time_ms, due.time_ms);
    ck_assert_uint_gt(core_deadline_ms(solo.core), solo.now_ms);

    /* What was due before this block is no reason for another. */
    solo_certify(&own);
    solo_commit(&own);
    solo_tick(SOLO_BEAT_MS);
    ck_assert(!solo.is_asked);
}
END_TEST

START_TEST(work_that_is_left_over_does_not_wait_for_the_clock)
{
    struct proposal own = lead_one_block();

    tell((struct due_block){1, own.header.time_ms + 1, false});
    ck_assert_uint_lt(wall_ms(), own.header.time_ms + 1);
    ck_assert_uint_eq(solo_build(true)->header.time_ms, own.header.time_ms + 1);
}
END_TEST

START_TEST(with_nothing_due_an_idle_leader_proposes_nothing)
{
    (void)lead_one_block();
    tell((struct due_block){1, 0, false});
    solo_tick(SOLO_BEAT_MS);
    ck_assert(!solo.is_asked);
}
END_TEST

/* How long the follower stays with a leader that only sends heartbeats; at most `max_ms`. */
static uint64_t patience_ms(uint64_t max_ms)
{
    struct input beat = {.kind = INPUT_HEARTBEAT, .from = SOLO_LEADER};
    uint64_t start_ms = solo.now_ms;

    beat.heartbeat = (struct wire_heartbeat){
        .reply = HEARTBEAT_LEADER, .epoch = 1, .term = 1, .high = solo_look().high_qc};
    while (solo_noted(NOTE_TIMED_OUT) == REASON_END && solo.now_ms < start_ms + max_ms) {
        solo_say(&beat);
        solo_tick(STEP_MS);
    }
    return solo.now_ms - start_ms;
}

START_TEST(a_leader_that_holds_a_due_block_back_is_left)
{
    solo_start();
    uint64_t due_ms = wall_ms() + 1;

    /* Our own clock is not enough. */
    tell((struct due_block){0, due_ms, false});
    ck_assert_uint_eq(patience_ms(5 * STALL_MS), 5 * STALL_MS);
    tell((struct due_block){0, due_ms, true});
    ck_assert_uint_eq(patience_ms(5 * STALL_MS), STALL_MS);
    ck_assert_int_eq(solo_noted(NOTE_TIMED_OUT), REASON_STALL);
}
END_TEST

START_TEST(our_own_slow_execution_is_not_held_against_the_leader)
{
    solo_start();
    const struct proposal first = solo_first();

    tell((struct due_block){0, wall_ms(), true});
    solo.is_slow = true;
    solo_expect_voted(&first);
    solo_certify(&first);
    solo_commit(&first);
    ck_assert_uint_eq(patience_ms(5 * STALL_MS), 5 * STALL_MS);
}
END_TEST

UNIT_MAIN("core_due", nullptr, solo_end, {
    tcase_add_loop_test(tc, a_leader_proposes_once_when_its_clock_reaches_the_due_time, 0, 2);
    tcase_add_test(tc, work_that_is_left_over_does_not_wait_for_the_clock);
    tcase_add_test(tc, with_nothing_due_an_idle_leader_proposes_nothing);
    tcase_add_test(tc, a_leader_that_holds_a_due_block_back_is_left);
    tcase_add_test(tc, our_own_slow_execution_is_not_held_against_the_leader);
})
