/* What a supervisor decides: tables of events, each with the expected action. */
#include "tests/support/unit.h"

#include "common/pure/base/ids.h"
#include "services/apm2d/restart_policy.h"

enum step_kind { THE_END, START, STOP, RESTART, LAUNCHED, READY, ALIVE, EXIT, SIGNAL, TURN };

/* At a time something happens; then this is the order and the state. */
struct step {
    uint64_t at_ms;
    enum step_kind kind;
    int code;
    enum process_order order;
    enum process_state state;
};

constexpr int STEPS_MAX = 16;

struct script {
    const char *label;
    struct restart_rules rules;
    struct step steps[STEPS_MAX]; /* the rest is THE_END */
};

#define SERVICE {.grace_ms = 1000, .silence_ms = 15000, .start_ms = 60000, .may_be_fenced = true}
#define SIBLING {.grace_ms = 1000, .silence_ms = 15000, .start_ms = 60000}
#define MUTE {.grace_ms = 1000}
#define ONE_SHOT {.grace_ms = 1000, .is_one_shot = true}

static const struct script scripts[] = {
    {"a service is up once it says so",
     SERVICE,
     {{0, START, 0, PROCESS_LAUNCH, PROCESS_STOPPED},
      {0, LAUNCHED, 0, PROCESS_LEAVE, PROCESS_STARTING},
      {900, ALIVE, 0, PROCESS_LEAVE, PROCESS_STARTING},
      {1000, READY, 0, PROCESS_LEAVE, PROCESS_UP},
      {1000, START, 0, PROCESS_LEAVE, PROCESS_UP}}},
    {"what says nothing is up at once",
     MUTE,
     {{0, START, 0, PROCESS_LAUNCH, PROCESS_STOPPED},
      {0, LAUNCHED, 0, PROCESS_LEAVE, PROCESS_UP},
      {9000000, TURN, 0, PROCESS_LEAVE, PROCESS_UP}}},
    {"silent for 15 s: killed, then started like after any crash",
     SERVICE,
     {{0, START, 0, PROCESS_LAUNCH, PROCESS_STOPPED},
      {0, LAUNCHED, 0, PROCESS_LEAVE, PROCESS_STARTING},
      {10, READY, 0, PROCESS_LEAVE, PROCESS_UP},
      {5000, ALIVE, 0, PROCESS_LEAVE, PROCESS_UP},
      {19999, TURN, 0, PROCESS_LEAVE, PROCESS_UP},
      {20000, TURN, 0, PROCESS_END, PROCESS_HUNG},
      {20001, TURN, 0, PROCESS_LEAVE, PROCESS_HUNG},
      {20002, ALIVE, 0, PROCESS_LEAVE, PROCESS_HUNG},
      {20010, SIGNAL, 9, PROCESS_LEAVE, PROCESS_WAITING},
      {20509, TURN, 0, PROCESS_LEAVE, PROCESS_WAITING},
      {20510, TURN, 0, PROCESS_LAUNCH, PROCESS_WAITING},
      {20510, LAUNCHED, 0, PROCESS_LEAVE, PROCESS_STARTING}}},
    {"a start may take a minute of silence, not more",
     SERVICE,
     {{0, START, 0, PROCESS_LAUNCH, PROCESS_STOPPED},
      {0, LAUNCHED, 0, PROCESS_LEAVE, PROCESS_STARTING},
      {59999, TURN, 0, PROCESS_LEAVE, PROCESS_STARTING},
      {60000, TURN, 0, PROCESS_END, PROCESS_HUNG}}},
    {"exit 75 of a validator: another process owns the node, perhaps not for long",
     SERVICE,
     {{0, START, 0, PROCESS_LAUNCH, PROCESS_STOPPED},
      {0, LAUNCHED, 0, PROCESS_LEAVE, PROCESS_STARTING},
      {10, EXIT, 75, PROCESS_LEAVE, PROCESS_FENCED},
      {5009, TURN, 0, PROCESS_LEAVE, PROCESS_FENCED},
      {5010, TURN, 0, PROCESS_LAUNCH, PROCESS_FENCED},
      {90000, RESTART, 0, PROCESS_LAUNCH, PROCESS_FENCED}}},
    {"exit 75 of a sibling is a crash",
     SIBLING,
     {{0, START, 0, PROCESS_LAUNCH, PROCESS_STOPPED},
      {0, LAUNCHED, 0, PROCESS_LEAVE, PROCESS_STARTING},
      {10, EXIT, 75, PROCESS_LEAVE, PROCESS_WAITING}}},
    {"exit 0 that nobody asked for is a crash",
     SERVICE,
     {{0, START, 0, PROCESS_LAUNCH, PROCESS_STOPPED},
      {0, LAUNCHED, 0, PROCESS_LEAVE, PROCESS_STARTING},
      {10, EXIT, 0, PROCESS_LEAVE, PROCESS_WAITING}}},
    {"a one-shot that succeeds is done",
     ONE_SHOT,
     {{0, START, 0, PROCESS_LAUNCH, PROCESS_STOPPED},
      {0, LAUNCHED, 0, PROCESS_LEAVE, PROCESS_UP},
      {10, EXIT, 0, PROCESS_LEAVE, PROCESS_DONE}}},
    {"a one-shot that fails is tried again",
     ONE_SHOT,
     {{0, START, 0, PROCESS_LAUNCH, PROCESS_STOPPED},
      {0, LAUNCHED, 0, PROCESS_LEAVE, PROCESS_UP},
      {10, EXIT, 1, PROCESS_LEAVE, PROCESS_WAITING}}},
    {"asked to stop, then killed, again and again",
     SERVICE,
     {{0, START, 0, PROCESS_LAUNCH, PROCESS_STOPPED},
      {0, LAUNCHED, 0, PROCESS_LEAVE, PROCESS_STARTING},
      {100, STOP, 0, PROCESS_ASK, PROCESS_STOPPING},
      {200, STOP, 0, PROCESS_LEAVE, PROCESS_STOPPING},
      {1099, TURN, 0, PROCESS_LEAVE, PROCESS_STOPPING},
      {1100, TURN, 0, PROCESS_KILL, PROCESS_STOPPING},
      {1101, TURN, 0, PROCESS_LEAVE, PROCESS_STOPPING},
      {2100, TURN, 0, PROCESS_KILL, PROCESS_STOPPING},
      {2101, SIGNAL, 9, PROCESS_LEAVE, PROCESS_STOPPED},
      {9000, TURN, 0, PROCESS_LEAVE, PROCESS_STOPPED}}},
    {"a restart stops it and starts it at once",
     SERVICE,
     {{0, START, 0, PROCESS_LAUNCH, PROCESS_STOPPED},
      {0, LAUNCHED, 0, PROCESS_LEAVE, PROCESS_STARTING},
      {10, READY, 0, PROCESS_LEAVE, PROCESS_UP},
      {100, RESTART, 0, PROCESS_ASK, PROCESS_STOPPING},
      {110, RESTART, 0, PROCESS_LEAVE, PROCESS_STOPPING},
      {150, EXIT, 0, PROCESS_LAUNCH, PROCESS_STOPPED},
      {150, LAUNCHED, 0, PROCESS_LEAVE, PROCESS_STARTING},
      {160, STOP, 0, PROCESS_ASK, PROCESS_STOPPING},
      {170, EXIT, 0, PROCESS_LEAVE, PROCESS_STOPPED}}},
    {"the last word counts: a start while it stops",
     SERVICE,
     {{0, START, 0, PROCESS_LAUNCH, PROCESS_STOPPED},
      {0, LAUNCHED, 0, PROCESS_LEAVE, PROCESS_STARTING},
      {10, STOP, 0, PROCESS_ASK, PROCESS_STOPPING},
      {20, START, 0, PROCESS_LEAVE, PROCESS_STOPPING},
      {30, EXIT, 0, PROCESS_LAUNCH, PROCESS_STOPPED}}},
    {"the last word counts: a stop while it restarts",
     SERVICE,
     {{0, START, 0, PROCESS_LAUNCH, PROCESS_STOPPED},
      {0, LAUNCHED, 0, PROCESS_LEAVE, PROCESS_STARTING},
      {10, RESTART, 0, PROCESS_ASK, PROCESS_STOPPING},
      {20, STOP, 0, PROCESS_LEAVE, PROCESS_STOPPING},
      {30, EXIT, 0, PROCESS_LEAVE, PROCESS_STOPPED}}},
    {"a restart of what waits does not wait",
     SERVICE,
     {{0, START, 0, PROCESS_LAUNCH, PROCESS_STOPPED},
      {0, LAUNCHED, 0, PROCESS_LEAVE, PROCESS_STARTING},
      {10, EXIT, 1, PROCESS_LEAVE, PROCESS_WAITING},
      {11, RESTART, 0, PROCESS_LAUNCH, PROCESS_WAITING},
      {11, LAUNCHED, 0, PROCESS_LEAVE, PROCESS_STARTING}}},
    {"a stop while it waits cancels the start",
     SERVICE,
     {{0, START, 0, PROCESS_LAUNCH, PROCESS_STOPPED},
      {0, LAUNCHED, 0, PROCESS_LEAVE, PROCESS_STARTING},
      {10, EXIT, 1, PROCESS_LEAVE, PROCESS_WAITING},
      {11, STOP, 0, PROCESS_LEAVE, PROCESS_STOPPED},
      {99000, TURN, 0, PROCESS_LEAVE, PROCESS_STOPPED}}},
    {"a stop of what hangs waits for its end",
     SERVICE,
     {{0, START, 0, PROCESS_LAUNCH, PROCESS_STOPPED},
      {0, LAUNCHED, 0, PROCESS_LEAVE, PROCESS_STARTING},
      {60000, TURN, 0, PROCESS_END, PROCESS_HUNG},
      {60001, STOP, 0, PROCESS_LEAVE, PROCESS_STOPPING},
      {60002, SIGNAL, 9, PROCESS_LEAVE, PROCESS_STOPPED}}},
};

static enum process_order do_step(struct restart_policy *policy, const struct step *step)
{
    switch (step->kind) {
    case START:
        return restart_policy_start(policy, step->at_ms);
    case STOP:
        return restart_policy_stop(policy, step->at_ms);
    case RESTART:
        return restart_policy_restart(policy, step->at_ms);
    case LAUNCHED:
        restart_policy_launched(policy, step->at_ms);
        return PROCESS_LEAVE;
    case READY:
        restart_policy_heard(policy, true, step->at_ms);
        return PROCESS_LEAVE;
    case ALIVE:
        restart_policy_heard(policy, false, step->at_ms);
        return PROCESS_LEAVE;
    case EXIT:
    case SIGNAL: {
        struct process_end end = {step->kind == EXIT, step->code};
        return restart_policy_ended(policy, end, 0, step->at_ms);
    }
    case TURN:
        return restart_policy_turn(policy, step->at_ms);
    case THE_END:
        break;
    }
    return PROCESS_LEAVE;
}

START_TEST(decisions)
{
    const struct script *script = &scripts[_i];
    struct restart_policy policy = {.rules = script->rules};

    for (const struct step *step = script->steps; step->kind != THE_END; step++) {
        int n = (int)(step - script->steps);
        enum process_order order = do_step(&policy, step);
        ck_assert_msg(order == step->order, "%s, step %d: order %d, want %d", script->label, n,
                      (int)order, (int)step->order);
        ck_assert_msg(policy.state == step->state, "%s, step %d: %s, want %s", script->label, n,
                      process_state_text(policy.state), process_state_text(step->state));
    }
}
END_TEST

static void begin(struct restart_policy *policy)
{
    *policy = (struct restart_policy){.rules = SERVICE};
    ck_assert_int_eq(restart_policy_start(policy, 0), PROCESS_LAUNCH);
    restart_policy_launched(policy, 0);
}

/* Lives so long, dies, waits as long as it is told to; returns the pause. */
static uint64_t live_and_die(struct restart_policy *policy, uint64_t lived_ms, uint32_t random)
{
    struct process_end end = {true, 1};
    uint64_t died_ms = policy->started_ms + lived_ms;
    ck_assert_int_eq(restart_policy_ended(policy, end, random, died_ms), PROCESS_LEAVE);
    uint64_t next_ms = restart_policy_deadline_ms(policy);
    ck_assert_int_eq(restart_policy_turn(policy, next_ms - 1), PROCESS_LEAVE);
    ck_assert_int_eq(restart_policy_turn(policy, next_ms), PROCESS_LAUNCH);
    restart_policy_launched(policy, next_ms);
    return next_ms - died_ms;
}

START_TEST(what_keeps_ending_is_tried_for_ever)
{
    static const uint64_t pauses_ms[] = {500, 1000, 2000, 4000};
    struct restart_policy policy;
    begin(&policy);
    for (size_t i = 0; i < N_ELEMENTS(pauses_ms); i++)
        ck_assert_uint_eq(live_and_die(&policy, 1000, 0), pauses_ms[i]);
    for (int i = 0; i < 100; i++) {
        struct process_end end = {true, 1};
        struct restart_policy ended = policy;
        (void)restart_policy_ended(&ended, end, 0, policy.started_ms + 1000);
        ck_assert_int_eq(ended.state, PROCESS_FAILED);
        ck_assert_uint_eq(live_and_die(&policy, 1000, 0), PROCESS_BACKOFF_MAX_MS);
    }
    ck_assert_uint_eq(live_and_die(&policy, 60000, 0), 500);
}
END_TEST

START_TEST(who_restarts_a_database_twenty_times_finds_it_up)
{
    struct restart_policy policy = {.rules = MUTE};
    const struct process_end asked = {.has_exited = true};
    uint64_t now_ms = 0;
    ck_assert_int_eq(restart_policy_start(&policy, now_ms), PROCESS_LAUNCH);
    for (int i = 0; i < 20; i++) {
        restart_policy_launched(&policy, now_ms);
        now_ms += 300;
        ck_assert_int_eq(restart_policy_ended(&policy, asked, 0, now_ms), PROCESS_LEAVE);
        ck_assert_int_eq(policy.state, PROCESS_WAITING);
        now_ms += PROCESS_BACKOFF_MIN_MS;
        ck_assert_int_eq(restart_policy_turn(&policy, now_ms), PROCESS_LAUNCH);
    }
    ck_assert_uint_eq(policy.n_crashes, 20); /* all of them are shown */
}
END_TEST

START_TEST(slower_crashes_end_at_five_seconds)
{
    static const uint64_t pauses_ms[] = {500, 1000, 2000, 4000, 5000, 5000, 5000};
    struct restart_policy policy;
    begin(&policy);
    for (size_t i = 0; i < N_ELEMENTS(pauses_ms); i++)
        ck_assert_uint_eq(live_and_die(&policy, 20000, 0), pauses_ms[i]);
    ck_assert_uint_eq(policy.n_crashes, N_ELEMENTS(pauses_ms));
}
END_TEST

START_TEST(a_minute_forgives)
{
    struct restart_policy policy;
    begin(&policy);
    for (int i = 0; i < 3; i++)
        (void)live_and_die(&policy, 1000, 0);
    ck_assert_uint_eq(live_and_die(&policy, 60000, 0), 500);
    ck_assert_uint_eq(live_and_die(&policy, 59999, 0), 1000);
}
END_TEST

START_TEST(who_asks_forgives)
{
    struct restart_policy policy;
    begin(&policy);
    for (int i = 0; i < 4; i++)
        (void)live_and_die(&policy, 1000, 0);
    ck_assert_int_eq(restart_policy_restart(&policy, 20000), PROCESS_ASK);
    ck_assert_int_eq(restart_policy_ended(&policy, (struct process_end){true, 0}, 0, 20001),
                     PROCESS_LAUNCH);
    restart_policy_launched(&policy, 20001);
    for (int i = 0; i < 4; i++)
        ck_assert_uint_lt(live_and_die(&policy, 1000, 0), PROCESS_BACKOFF_MAX_MS);
    ck_assert_uint_eq(live_and_die(&policy, 1000, 0), PROCESS_BACKOFF_MAX_MS);
}
END_TEST

START_TEST(the_pause_has_up_to_a_fifth_of_jitter)
{
    uint64_t least_ms = UINT64_MAX, most_ms = 0;
    for (uint32_t random = 0; random < 1000; random++) {
        struct restart_policy policy;
        begin(&policy);
        uint64_t pause_ms = live_and_die(&policy, 1000, random);
        least_ms = pause_ms < least_ms ? pause_ms : least_ms;
        most_ms = pause_ms > most_ms ? pause_ms : most_ms;
    }
    ck_assert_uint_eq(least_ms, 500);
    ck_assert_uint_eq(most_ms, 600);
}
END_TEST

START_TEST(what_cannot_be_launched_counts_as_a_crash)
{
    struct restart_policy policy = {.rules = SERVICE};
    for (int i = 0; i < 4; i++) {
        restart_policy_not_launched(&policy, 0, 1000);
        ck_assert_int_eq(policy.state, PROCESS_WAITING);
    }
    restart_policy_not_launched(&policy, 0, 1000);
    ck_assert_int_eq(policy.state, PROCESS_FAILED);
}
END_TEST

START_TEST(only_what_resists_its_kill_is_overdue)
{
    struct restart_policy policy;
    begin(&policy);
    ck_assert(!restart_policy_is_overdue(&policy, 10000000));
    ck_assert_int_eq(restart_policy_turn(&policy, 60000), PROCESS_END);
    ck_assert(!restart_policy_is_overdue(&policy, 60001));
    ck_assert(restart_policy_is_overdue(&policy, 66000));
    (void)restart_policy_ended(&policy, (struct process_end){false, 9}, 0, 66001);
    ck_assert(!restart_policy_is_overdue(&policy, 10000000));
}
END_TEST

START_TEST(the_supervisors_absence_is_no_silence)
{
    struct restart_policy policy;
    begin(&policy);
    restart_policy_heard(&policy, true, 1000);
    restart_policy_excuse(&policy, 20000, 25000); /* absent from 5 s to 25 s */
    ck_assert_int_eq(restart_policy_turn(&policy, 35999), PROCESS_LEAVE);
    ck_assert_int_eq(restart_policy_turn(&policy, 36000), PROCESS_END);
    restart_policy_excuse(&policy, 20000, 57000);
    ck_assert(!restart_policy_is_overdue(&policy, 61000));
    ck_assert(restart_policy_is_overdue(&policy, 61001));
}
END_TEST

START_TEST(a_report_after_the_absence_gains_nothing_from_it)
{
    struct restart_policy policy;
    begin(&policy);
    restart_policy_heard(&policy, true, 25003); /* read just after the turn has begun */
    restart_policy_excuse(&policy, 20000, 25000);
    ck_assert_uint_eq(restart_policy_deadline_ms(&policy), 25003 + 15000);
}
END_TEST

START_TEST(the_supervisors_absence_uses_up_no_grace)
{
    struct restart_policy policy;
    begin(&policy);
    ck_assert_int_eq(restart_policy_stop(&policy, 100), PROCESS_ASK);
    restart_policy_excuse(&policy, 20000, 20400);
    ck_assert_int_eq(restart_policy_turn(&policy, 21099), PROCESS_LEAVE);
    ck_assert_int_eq(restart_policy_turn(&policy, 21100), PROCESS_KILL);
}
END_TEST

UNIT_MAIN("restart_policy", nullptr, nullptr, {
    tcase_add_loop_test(tc, decisions, 0, N_ELEMENTS(scripts));
    tcase_add_test(tc, what_keeps_ending_is_tried_for_ever);
    tcase_add_test(tc, who_restarts_a_database_twenty_times_finds_it_up);
    tcase_add_test(tc, slower_crashes_end_at_five_seconds);
    tcase_add_test(tc, a_minute_forgives);
    tcase_add_test(tc, who_asks_forgives);
    tcase_add_test(tc, the_pause_has_up_to_a_fifth_of_jitter);
    tcase_add_test(tc, what_cannot_be_launched_counts_as_a_crash);
    tcase_add_test(tc, only_what_resists_its_kill_is_overdue);
    tcase_add_test(tc, the_supervisors_absence_is_no_silence);
    tcase_add_test(tc, a_report_after_the_absence_gains_nothing_from_it);
    tcase_add_test(tc, the_supervisors_absence_uses_up_no_grace);
})
