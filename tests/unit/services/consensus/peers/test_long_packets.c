#include "services/consensus/peers/long_packets.h"
#include "tests/support/unit.h"

static struct long_packets watch;
static uint64_t now_ms;

static void begin(void)
{
    watch = (struct long_packets){};
    now_ms = 5000;
}

/* Returns the number of tests that were sent. */
static unsigned run_for(unsigned seconds, bool is_answered)
{
    unsigned n_tests = 0;

    for (unsigned i = 0; i < seconds; i++) {
        now_ms += 1000;
        const bool is_asked = long_packets_turn(&watch, 2000, now_ms);
        n_tests += is_asked;
        if (is_asked && is_answered)
            long_packets_arrived(&watch);
    }
    return n_tests;
}

START_TEST(a_loss_is_suspected_soon_and_named_late)
{
    ck_assert_uint_eq(run_for(30, true), 10);
    ck_assert(!long_packets_are_overdue(&watch, now_ms));
    (void)run_for(5, false);
    ck_assert(long_packets_are_overdue(&watch, now_ms));
    (void)run_for(20, false);
    ck_assert(!long_packets_are_lost(&watch, now_ms));
    (void)run_for(5, false);
    ck_assert(long_packets_are_lost(&watch, now_ms));
    ck_assert_uint_eq(run_for(120, false), 2);
    (void)run_for(60, true);
    ck_assert(!long_packets_are_overdue(&watch, now_ms));
}
END_TEST

START_TEST(one_lost_test_is_soon_repeated)
{
    ck_assert_uint_eq(run_for(3, false), 1);
    ck_assert_uint_eq(run_for(2, true), 1);
    ck_assert(!long_packets_are_overdue(&watch, now_ms));
}
END_TEST

START_TEST(an_answer_may_wait_behind_short_messages)
{
    for (unsigned i = 0; i < 100; i++) {
        (void)run_for(1, false);
        long_packets_passed(&watch, 1000);
        ck_assert(!long_packets_are_lost(&watch, now_ms));
    }
}
END_TEST

UNIT_MAIN("long_packets", begin, nullptr, {
    tcase_add_test(tc, a_loss_is_suspected_soon_and_named_late);
    tcase_add_test(tc, one_lost_test_is_soon_repeated);
    tcase_add_test(tc, an_answer_may_wait_behind_short_messages);
})
