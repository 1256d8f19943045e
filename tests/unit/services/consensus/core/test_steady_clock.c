/* steady_clock: which time a validator goes by (CLOCK 1 to CLOCK 4). */
#include "services/consensus/core/steady_clock.h"

#include "tests/support/unit.h"

constexpr int64_t TRUE_MS = 1800000000000; /* when the boot clock says 0 */
constexpr int64_t HOUR_MS = 3600000;
constexpr unsigned WAIT_MS = 600000;

static struct steady_clock steady;
static uint64_t boot_ms;

/* Times here are offsets from the true time. */
static uint64_t at(int64_t off_ms)
{
    return (uint64_t)(TRUE_MS + (int64_t)boot_ms + off_ms);
}

static int64_t off(uint64_t time_ms)
{
    return (int64_t)(time_ms - at(0));
}

static void start(int64_t wall_ms)
{
    boot_ms = 5000;
    steady = (struct steady_clock){.n_validators = 4, .wait_max_ms = WAIT_MS};
    steady.block_ms = at(0);
    steady_clock_start(&steady, (struct clock_reading){boot_ms, at(wall_ms)});
}

static int64_t read_after(uint64_t ms, int64_t wall_ms)
{
    boot_ms += ms;
    return off(steady_clock_read(&steady, (struct clock_reading){boot_ms, at(wall_ms)}));
}

static void hear(uint32_t peer, int64_t own_ms, int64_t wall_ms)
{
    steady_clock_hear(&steady, peer, &(struct clock_report){boot_ms, at(own_ms), at(wall_ms)});
}

static void hear_all(int64_t own_ms, int64_t wall_ms)
{
    for (uint32_t peer = 1; peer < 4; peer++)
        hear(peer, own_ms, wall_ms);
}

/* Validator 0 of four, all with the same clock. */
static void run_at(int64_t wall_ms)
{
    start(wall_ms);
    steady.block_ms = at(wall_ms);
    hear_all(wall_ms, wall_ms);
    ck_assert_int_eq(read_after(1, wall_ms), wall_ms);
}

START_TEST(small_steps_count_at_once)
{
    run_at(0);
    ck_assert_int_eq(read_after(1, 1000), 1000);
    ck_assert_int_eq(read_after(1, 0), 0);
    ck_assert_int_eq(read_after(1, -1000), -1000);
    ck_assert_int_eq(steady_clock_step_ms(&steady), 0);
    ck_assert_uint_eq(steady_clock_wait_ms(&steady), 0);
}
END_TEST

static const struct {
    int64_t step_ms;
    uint64_t wait_ms;
} steps[] = {{HOUR_MS, WAIT_MS}, {-HOUR_MS, WAIT_MS}, {1001, 1001}, {-5000, 5000}};

START_TEST(a_step_of_all_clocks_counts_after_a_wait)
{
    const int64_t step_ms = steps[_i].step_ms;

    run_at(0);
    hear_all(0, step_ms);
    ck_assert_int_eq(read_after(1, step_ms), 0);
    ck_assert_int_eq(steady_clock_step_ms(&steady), step_ms);
    ck_assert_int_eq(off(steady_clock_walls(&steady, boot_ms)), step_ms);
    ck_assert_uint_eq(steady_clock_wait_ms(&steady), steps[_i].wait_ms);
    ck_assert_int_eq(read_after(steps[_i].wait_ms - 1, step_ms), 0);

    /* The first to accept it tells the others, and goes by their time until they follow. */
    hear_all(0, step_ms);
    ck_assert_int_eq(read_after(1, step_ms), 0);
    ck_assert_int_eq(off(steady_clock_own(&steady, boot_ms)), step_ms);
    hear_all(step_ms, step_ms);
    ck_assert_int_eq(read_after(1, step_ms), step_ms);
}
END_TEST

START_TEST(a_step_that_is_taken_back_leaves_no_trace)
{
    start(0);
    ck_assert_int_eq(read_after(1, HOUR_MS), 0);
    ck_assert_int_eq(read_after(WAIT_MS - 1, 0), 0);
    ck_assert_int_eq(steady_clock_step_ms(&steady), 0);
    ck_assert_int_eq(read_after(1, HOUR_MS), 0);
    ck_assert_int_eq(read_after(WAIT_MS - 1, HOUR_MS), 0);
    ck_assert_int_eq(read_after(1, HOUR_MS), HOUR_MS);
}
END_TEST

/* As after a pause of the virtual machine that its boot clock has missed. */
START_TEST(a_step_to_the_time_of_half_the_validators_needs_no_wait)
{
    run_at(0);
    ck_assert_int_eq(read_after(1, HOUR_MS), 0);
    hear(1, HOUR_MS, HOUR_MS);
    ck_assert_int_eq(read_after(1, HOUR_MS), 0);
    hear(2, HOUR_MS, HOUR_MS);
    hear(1, HOUR_MS, HOUR_MS);
    ck_assert_int_eq(read_after(1, HOUR_MS), HOUR_MS);
}
END_TEST

START_TEST(two_witnesses_are_too_few_among_seven)
{
    start(0);
    steady.n_validators = 7;
    hear(1, HOUR_MS, HOUR_MS);
    hear(2, HOUR_MS, HOUR_MS);
    ck_assert_int_eq(read_after(1, HOUR_MS), 0);
    hear(3, HOUR_MS, HOUR_MS);
    ck_assert_int_eq(read_after(1, HOUR_MS), HOUR_MS);
}
END_TEST

START_TEST(the_operator_ends_the_wait)
{
    start(0);
    ck_assert_int_eq(read_after(1, HOUR_MS), 0);
    steady_clock_accept(&steady);
    ck_assert_int_eq(read_after(1, HOUR_MS), HOUR_MS);
    ck_assert_int_eq(read_after(1, 2 * HOUR_MS), HOUR_MS);
    steady.wait_max_ms = 0;
    ck_assert_uint_eq(steady_clock_wait_ms(&steady), 0);
    ck_assert_int_eq(read_after(1, 2 * HOUR_MS), 2 * HOUR_MS);
}
END_TEST

/* Otherwise a restart of one node after the other would confirm a step that all distrust. */
START_TEST(a_node_that_starts_with_a_wrong_clock_takes_the_time_of_its_peers)
{
    const int64_t wall_ms = _i == 0 ? HOUR_MS : -HOUR_MS;

    start(wall_ms);
    hear_all(0, wall_ms);
    ck_assert_int_eq(read_after(1, wall_ms), 0);
    ck_assert_int_eq(off(steady_clock_own(&steady, boot_ms)), 0);
}
END_TEST

static const struct {
    int64_t start_ms, set_to_ms;
    uint64_t after_ms;
    bool counts;
} boots[] = {{HOUR_MS, 0, 5000, true},         {-HOUR_MS, 0, 5000, true},
             {HOUR_MS, 0, WAIT_MS, false},     {-HOUR_MS, 0, WAIT_MS, false},
             {HOUR_MS, -HOUR_MS, 5000, false}, {-5000, HOUR_MS, 0, false}};

/* The newest block has the true time of the start. */
START_TEST(ntp_corrects_a_start_that_no_block_has_followed)
{
    start(boots[_i].start_ms);
    ck_assert_int_eq(read_after(boots[_i].after_ms, boots[_i].set_to_ms),
                     boots[_i].counts ? boots[_i].set_to_ms : boots[_i].start_ms);
}
END_TEST

START_TEST(liars_do_not_overrule_a_clock)
{
    run_at(0);
    hear(1, _i == 0 ? HOUR_MS : -HOUR_MS, 0);
    ck_assert_int_eq(read_after(1, 0), 0);
    steady_clock_hear(&steady, 1, &(struct clock_report){boot_ms, UINT64_MAX, at(0)});
    steady_clock_hear(&steady, 1, &(struct clock_report){boot_ms, at(0), UINT64_MAX});
    ck_assert_int_eq(read_after(1, 0), 0);

    /* Not even together with one wrong clock, if the fourth is not heard. */
    start(0);
    hear(1, HOUR_MS, HOUR_MS);
    hear(2, HOUR_MS, HOUR_MS);
    ck_assert_int_eq(read_after(1, 0), 0);
}
END_TEST

START_TEST(old_reports_are_forgotten)
{
    start(0);
    hear_all(HOUR_MS, HOUR_MS);
    ck_assert_int_eq(read_after(30001, HOUR_MS), 0);
}
END_TEST

START_TEST(reports_move_with_their_validators)
{
    uint32_t was[VALIDATORS_MAX];

    for (uint32_t i = 0; i < VALIDATORS_MAX; i++)
        was[i] = i < 2 ? i + 2 : VALIDATORS_MAX;
    start(0);
    hear(1, -HOUR_MS, -HOUR_MS);
    hear(2, HOUR_MS, HOUR_MS);
    hear(3, HOUR_MS, HOUR_MS);
    steady_clock_renumber(&steady, was);
    ck_assert_int_eq(off(steady_clock_agreed(&steady, boot_ms)), HOUR_MS);
}
END_TEST

START_TEST(a_rewind_accepts_a_step_back_and_no_other)
{
    run_at(HOUR_MS);
    hear_all(HOUR_MS, 0);
    ck_assert_int_eq(read_after(1, 0), HOUR_MS);
    steady_clock_rewind(&steady);
    ck_assert_int_eq(read_after(1, 0), 0);

    hear_all(0, HOUR_MS);
    ck_assert_int_eq(read_after(1, HOUR_MS), 0);
    steady_clock_rewind(&steady);
    ck_assert_int_eq(read_after(1, HOUR_MS), 0);
}
END_TEST

static const struct {
    int64_t offsets_ms[3]; /* of validators 1, 2 and 3; 0: not known */
    int64_t want_ms;
} agreements[] = {
    {{0, 0, 0}, 0},
    {{3, 4, -60000}, 0},                /* a peer's is wrong */
    {{-60003, -60002, -60001}, -60002}, /* this node's, which is ahead */
    {{60001, 60002, 60003}, 60001},     /* or behind */
    {{-903, -902, -901}, -902},         /* by too little to be overruled */
    {{60001, 0, 0}, 0},                 /* two that differ: nobody knows */
};

START_TEST(one_wrong_clock_does_not_move_the_agreed_time)
{
    start(0);
    for (uint32_t i = 0; i < 3; i++)
        if (agreements[_i].offsets_ms[i] != 0)
            hear(i + 1, agreements[_i].offsets_ms[i], agreements[_i].offsets_ms[i]);
    (void)read_after(1, 0);
    ck_assert_int_eq(off(steady_clock_agreed(&steady, boot_ms)), agreements[_i].want_ms);
    (void)read_after(1, 10 * HOUR_MS);
    ck_assert_int_eq(off(steady_clock_agreed(&steady, boot_ms)), agreements[_i].want_ms);
}
END_TEST

START_TEST(the_agreed_time_is_the_own_before_the_validators_are_known)
{
    struct steady_clock early = {.n_validators = 0};

    steady_clock_start(&early, (struct clock_reading){.boot_ms = 5, .wall_ms = 1000});
    ck_assert_uint_eq(steady_clock_agreed(&early, 7), 1002);
}
END_TEST

START_TEST(a_time_is_confirmed_once_a_quorum_has_reached_it)
{
    ck_assert_uint_eq(steady_clock_confirmed(&(struct steady_clock){.n_validators = 0}, 7), 0);
    start(0);
    hear(1, HOUR_MS, HOUR_MS);
    ck_assert_uint_eq(steady_clock_confirmed(&steady, boot_ms), 0);
    hear(2, -300, -300);
    ck_assert_int_eq(off(steady_clock_confirmed(&steady, boot_ms)), -300);
    hear(3, -100, -100);
    ck_assert_int_eq(off(steady_clock_confirmed(&steady, boot_ms)), -100);
}
END_TEST

START_TEST(restarts_between_two_measurements_do_not_confirm_a_step)
{
    const int64_t wall_ms = _i == 0 ? HOUR_MS : -HOUR_MS;

    run_at(0);
    ck_assert_int_eq(read_after(1, wall_ms), 0);
    /* Each peer tells its wall clock once, and has the true time before the next one starts. */
    for (uint32_t peer = 1; peer < 4; peer++) {
        hear(peer, wall_ms, wall_ms);
        ck_assert_int_eq(read_after(600, wall_ms), 0);
        ck_assert_int_eq(steady_clock_step_ms(&steady), wall_ms);
    }
}
END_TEST

START_TEST(a_liar_whose_time_keeps_jumping_does_not_silence_the_others)
{
    run_at(0);
    for (int64_t round = 0; round < 7; round++) {
        boot_ms += 2000;
        hear(1, HOUR_MS, HOUR_MS);
        hear(2, HOUR_MS, HOUR_MS);
        hear(3, (round + 2) * HOUR_MS, 0);
    }
    ck_assert_int_eq(read_after(1, HOUR_MS), HOUR_MS);
}
END_TEST

UNIT_MAIN("steady_clock", nullptr, nullptr, {
    tcase_add_test(tc, a_time_is_confirmed_once_a_quorum_has_reached_it);
    tcase_add_test(tc, small_steps_count_at_once);
    tcase_add_loop_test(tc, a_step_of_all_clocks_counts_after_a_wait, 0, N_ELEMENTS(steps));
    tcase_add_test(tc, a_step_that_is_taken_back_leaves_no_trace);
    tcase_add_test(tc, a_step_to_the_time_of_half_the_validators_needs_no_wait);
    tcase_add_test(tc, two_witnesses_are_too_few_among_seven);
    tcase_add_test(tc, the_operator_ends_the_wait);
    tcase_add_loop_test(tc, a_node_that_starts_with_a_wrong_clock_takes_the_time_of_its_peers, 0,
                        2);
    tcase_add_loop_test(tc, liars_do_not_overrule_a_clock, 0, 2);
    tcase_add_loop_test(tc, ntp_corrects_a_start_that_no_block_has_followed, 0, N_ELEMENTS(boots));
    tcase_add_test(tc, old_reports_are_forgotten);
    tcase_add_test(tc, reports_move_with_their_validators);
    tcase_add_test(tc, a_rewind_accepts_a_step_back_and_no_other);
    tcase_add_loop_test(tc, one_wrong_clock_does_not_move_the_agreed_time, 0,
                        N_ELEMENTS(agreements));
    tcase_add_test(tc, the_agreed_time_is_the_own_before_the_validators_are_known);
    tcase_add_loop_test(tc, restarts_between_two_measurements_do_not_confirm_a_step, 0, 2);
    tcase_add_test(tc, a_liar_whose_time_keeps_jumping_does_not_silence_the_others);
})
