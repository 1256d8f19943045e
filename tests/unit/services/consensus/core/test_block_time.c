/* The age of a proposal on arrival (CLOCK 5), and the block that goes back (CLOCK 6). */
#include "tests/support/unit.h"

#include "common/pure/governance/rules.h"
#include "tests/support/core_solo_blocks.h"

constexpr unsigned HOUR_MS = 3600000;

static uint64_t wall_ms(void)
{
    return SOLO_WALL_MS + solo.now_ms;
}

static void boot(void)
{
    struct safety_record record = solo_record();

    solo_boot(&record);
    solo_admit();
}

static void start_with_rules(uint64_t rules)
{
    solo_configure(SOLO_N);
    solo.config.set.rules = rules;
    boot();
}

static struct proposal dated(struct proposal proposal, uint64_t time_ms)
{
    proposal.header.time_ms = time_ms;
    solo_seal(&proposal);
    return proposal;
}

static bool gets_vote(struct proposal proposal, uint64_t age_ms)
{
    proposal = dated(proposal, wall_ms() - age_ms);
    solo_give(&proposal);
    ck_assert_int_eq(solo_noted(NOTE_REFUSED),
                     solo_signed(INTENT_VOTE) != nullptr ? REASON_END : REASON_BAD_TIME);
    return solo_signed(INTENT_VOTE) != nullptr;
}

/* The next term that another validator leads begins after a timeout. */
static bool next_leader_gets_vote(uint64_t age_ms)
{
    const struct qc root = qc_of_root(&solo.config.set);
    uint64_t term = solo_look().term.term + 1;

    term += scheduled_leader(&solo.config.set, term) == solo.config.self;
    return gets_vote(solo_after_timeout(&root, 1, term), age_ms);
}

static const struct {
    uint64_t rules, age_ms;
    bool gets_vote;
} ages[] = {{RULES_TIME, 2000, true},
            {RULES_TIME, 2001, false},
            {RULES_TIME, 20000, false},
            {RULES_TIME - 1, 30000, true},
            {RULES_TIME - 1, 30001, false}};

START_TEST(a_proposal_has_to_be_fresh)
{
    start_with_rules(ages[_i].rules);
    ck_assert_int_eq(gets_vote(solo_first(), ages[_i].age_ms), ages[_i].gets_vote);
}
END_TEST

START_TEST(waiting_for_bundles_does_not_make_it_late)
{
    start_with_rules(RULES_TIME);
    struct proposal first = dated(solo_first(), wall_ms() - 1900);

    first.is_payload_empty = false;
    solo_give(&first);
    solo_tick(900);
    solo_body(&first, true);
    ck_assert_ptr_nonnull(solo_signed(INTENT_VOTE));
}
END_TEST

START_TEST(the_bound_grows_with_terms_that_it_ends_and_shrinks_with_fresh_blocks)
{
    start_with_rules(RULES_TIME);
    ck_assert(next_leader_gets_vote(0));
    ck_assert(!next_leader_gets_vote(2001)); /* the terms before ended for other reasons */
    ck_assert(!next_leader_gets_vote(4001));
    ck_assert(next_leader_gets_vote(8000));
    ck_assert(next_leader_gets_vote(2001)); /* not fresh enough to lower it */
    ck_assert(next_leader_gets_vote(8000));
    ck_assert(next_leader_gets_vote(2000));
    ck_assert(!next_leader_gets_vote(4001));
}
END_TEST

START_TEST(the_bound_ends_at_that_of_genesis)
{
    start_with_rules(RULES_TIME);
    for (int i = 0; i < 70; i++)
        ck_assert(!next_leader_gets_vote(40000));
    ck_assert(!next_leader_gets_vote(30001));
    ck_assert(next_leader_gets_vote(30000));
}
END_TEST

/* A write of 900 ms is 500 ms above two heartbeats, and the leader may have waited for two. */
START_TEST(slow_disks_widen_the_bound)
{
    start_with_rules(RULES_TIME);
    solo.now_ms += 60000;
    solo.is_holding = true;
    solo_tick(0); /* its Timeout is written */
    solo.now_ms += 900;
    solo.is_holding = false;
    solo_settle();
    ck_assert_int_eq(next_leader_gets_vote(_i == 0 ? 3000 : 3001), _i == 0);
}
END_TEST

/* ---- going back ---- */

enum root_state { ROOT_UNEXECUTED, ROOT_ORDINARY, ROOT_REWINDS };

/* The epoch's root is at height 1, and an hour ahead. */
static void start_on_root(uint32_t self, enum root_state state)
{
    solo_configure(SOLO_N);
    solo.config.self = self;
    solo.config.set.rules = RULES_TIME;
    solo.tip.height = 1;
    solo.tip.time_ms = wall_ms() + HOUR_MS;
    solo.executed.height = state != ROOT_UNEXECUTED;
    boot();
    if (state == ROOT_REWINDS)
        core_restore_rewind(solo.core);
}

static void execute_root(bool rewinds)
{
    struct input input = {.kind = INPUT_EXECUTED, .from = VALIDATOR_NONE};

    input.executed.height = 1;
    input.executed.root = solo_genesis_root;
    input.executed.rewinds = rewinds;
    solo_say(&input);
}

static struct proposal first_at(uint64_t time_ms)
{
    struct proposal first = solo_first();

    first.header.height = 2;
    return dated(first, time_ms);
}

START_TEST(a_voter_executes_the_root_before_it_judges_the_time)
{
    const bool rewinds = _i / 2 == 1, goes_back = _i % 2 == 1;

    start_on_root(0, ROOT_UNEXECUTED);
    const struct proposal first = first_at(goes_back ? wall_ms() : solo.tip.time_ms + 1);
    solo_give(&first);
    ck_assert_ptr_null(solo_signed(INTENT_VOTE));
    ck_assert_int_eq(solo_noted(NOTE_REFUSED), REASON_END);
    execute_root(rewinds);
    ck_assert_int_eq(solo_signed(INTENT_VOTE) != nullptr, rewinds == goes_back);
}
END_TEST

START_TEST(only_the_first_block_goes_back)
{
    start_on_root(0, ROOT_REWINDS);
    const struct proposal first = first_at(wall_ms());

    ck_assert_uint_eq(solo_look().least_time_ms, 0);
    solo_expect_voted(&first);
    const struct proposal second = dated(solo_child(&first), first.header.time_ms - 1);
    solo_expect_refused(&second, REASON_BAD_TIME, "the second");
    solo_commit(&first);
    ck_assert_uint_eq(solo_look().least_time_ms, first.header.time_ms + 1);
}
END_TEST

START_TEST(it_goes_back_no_further_than_the_clocks)
{
    start_on_root(0, ROOT_REWINDS);
    const struct proposal first = first_at(wall_ms() - 2001);

    solo_expect_refused(&first, REASON_BAD_TIME, "too far back");
}
END_TEST

START_TEST(the_leader_goes_back_at_once)
{
    start_on_root(SOLO_LEADER, ROOT_UNEXECUTED);
    execute_root(true);
    ck_assert_uint_eq(solo_build(true)->header.time_ms, wall_ms());
}
END_TEST

START_TEST(the_leader_waits_for_the_root_and_otherwise_goes_on)
{
    start_on_root(SOLO_LEADER, ROOT_UNEXECUTED);
    solo_pend(true, false);
    ck_assert(!solo.is_asked);
    execute_root(false);
    ck_assert_uint_eq(solo_build(false)->header.time_ms, solo.tip.time_ms + 1);
}
END_TEST

START_TEST(a_leader_that_does_not_go_back_is_left)
{
    struct input beat = {.kind = INPUT_HEARTBEAT, .from = SOLO_LEADER};
    enum note_reason reason = REASON_END;

    start_on_root(0, _i == 0 ? ROOT_ORDINARY : ROOT_REWINDS);
    beat.heartbeat = (struct wire_heartbeat){
        .reply = HEARTBEAT_LEADER, .epoch = 1, .term = 1, .high = solo_look().high_qc};
    for (int i = 0; i < 20 && reason == REASON_END; i++) {
        solo_say(&beat);
        solo_tick(SOLO_BEAT_MS);
        reason = solo_noted(NOTE_TIMED_OUT);
    }
    ck_assert_int_eq(reason, _i == 0 ? REASON_END : REASON_STALL);
}
END_TEST

UNIT_MAIN("block_time", nullptr, solo_end, {
    tcase_add_loop_test(tc, a_proposal_has_to_be_fresh, 0, N_ELEMENTS(ages));
    tcase_add_test(tc, waiting_for_bundles_does_not_make_it_late);
    tcase_add_test(tc, the_bound_grows_with_terms_that_it_ends_and_shrinks_with_fresh_blocks);
    tcase_add_test(tc, the_bound_ends_at_that_of_genesis);
    tcase_add_loop_test(tc, slow_disks_widen_the_bound, 0, 2);
    tcase_add_loop_test(tc, a_voter_executes_the_root_before_it_judges_the_time, 0, 4);
    tcase_add_test(tc, only_the_first_block_goes_back);
    tcase_add_test(tc, it_goes_back_no_further_than_the_clocks);
    tcase_add_test(tc, the_leader_goes_back_at_once);
    tcase_add_test(tc, the_leader_waits_for_the_root_and_otherwise_goes_on);
    tcase_add_loop_test(tc, a_leader_that_does_not_go_back_is_left, 0, 2);
})
