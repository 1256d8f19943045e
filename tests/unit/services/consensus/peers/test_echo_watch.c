/* The original of a cloned validator learns of its copy, and nothing else looks like one. */
#include "services/consensus/peers/echo_watch.h"
#include "tests/support/unit.h"

static struct echo_watch watch;
static uint64_t now_ms;

static void start(void)
{
    watch = (struct echo_watch){0};
    now_ms = 1000000;
}

/* This node sends a heartbeat every 200 ms, and the first peers answer stamps of this age. */
static void run(uint64_t duration_ms, uint32_t n_peers, uint64_t age_ms)
{
    for (uint64_t end_ms = now_ms + duration_ms; now_ms < end_ms; now_ms += 200) {
        echo_watch_sent(&watch, now_ms);
        for (uint32_t peer = 1; peer <= n_peers; peer++)
            (void)echo_watch_answered(&watch, peer, now_ms - age_ms, now_ms);
    }
}

/* The clock of a cloned virtual machine is close to the original's; another machine's is not. */
START_TEST(answers_to_another_machine_show_a_copy_until_they_stop)
{
    run(60000, 3, 0);
    ck_assert(!echo_watch_is_copied(&watch, 4, now_ms));
    run(4000, 2, _i == 0 ? 1 : 900001);
    ck_assert(echo_watch_is_copied(&watch, 4, now_ms));
    run(10000, 3, 0);
    ck_assert(!echo_watch_is_copied(&watch, 4, now_ms));
}
END_TEST

START_TEST(liars_alone_cannot_show_one)
{
    run(60000, 2, 1);
    ck_assert(!echo_watch_is_copied(&watch, 7, now_ms));
}
END_TEST

START_TEST(answers_to_the_process_before_a_restart_show_none)
{
    for (uint32_t i = 0; i < 300; i++)
        (void)echo_watch_answered(&watch, 1 + i % 3, now_ms - 5000 + i, now_ms + i);
    ck_assert(!echo_watch_is_copied(&watch, 4, now_ms + 300));
}
END_TEST

START_TEST(late_answers_show_none)
{
    run(60000, 3, 0);
    run(60000, 3, _i == 0 ? 5000 : 30000);
    ck_assert(!echo_watch_is_copied(&watch, 4, now_ms));
}
END_TEST

UNIT_MAIN("echo_watch", start, nullptr, {
    tcase_add_loop_test(tc, answers_to_another_machine_show_a_copy_until_they_stop, 0, 2);
    tcase_add_test(tc, liars_alone_cannot_show_one);
    tcase_add_test(tc, answers_to_the_process_before_a_restart_show_none);
    tcase_add_loop_test(tc, late_answers_show_none, 0, 2);
})
