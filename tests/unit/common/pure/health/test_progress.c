#include "common/pure/health/progress.h"
#include "tests/support/unit.h"

static struct progress progress;
static struct progress_sample sample;
static struct line_facts line;
static uint64_t now_ms;

static void begin(void)
{
    progress = (struct progress){};
    sample = (struct progress_sample){.arrived_bytes = 777, .is_receiving = true};
    now_ms = 5000;
}

static void run_for(unsigned seconds, uint64_t bytes_per_s)
{
    for (unsigned i = 0; i < seconds; i++) {
        now_ms += 1000;
        sample.arrived_bytes += bytes_per_s;
        progress_note(&progress, &sample, now_ms);
    }
    progress_describe(&progress, now_ms, &line);
}

START_TEST(the_time_left_falls_while_one_large_block_arrives)
{
    sample.lacking_bytes = 9000000;
    run_for(1, 100000);
    ck_assert_uint_eq(line.bytes_per_s, 0);
    run_for(9, 100000);
    ck_assert_uint_eq(line.bytes_per_s, 100000);
    ck_assert_uint_eq(line.left_ms, 91000);
    run_for(45, 100000);
    ck_assert_uint_eq(line.left_ms, 41000);
    ck_assert(!line.is_narrow && line.stalled_ms == 0);
}
END_TEST

START_TEST(the_rate_follows_the_line)
{
    run_for(60, 100000);
    run_for(30, 20000);
    ck_assert_uint_eq(line.bytes_per_s, 20000);
}
END_TEST

START_TEST(a_line_is_narrow_once_the_chain_has_outgrown_it_for_a_while)
{
    sample.lacking_bytes = 1000000;
    sample.load_per_s = 200000;
    run_for(15, 100000);
    ck_assert(!line.is_narrow);
    run_for(10, 100000);
    ck_assert(line.is_narrow && line.left_ms == 0);
    sample.load_per_s = 50000;
    run_for(1, 100000);
    ck_assert(!line.is_narrow && line.left_ms > 0);
}
END_TEST

START_TEST(a_slow_disk_or_processor_is_not_blamed_on_the_line)
{
    sample.load_per_s = 200000;
    sample.is_busy = true;
    run_for(60, 100000);
    ck_assert(!line.is_narrow && line.stalled_ms == 0);
}
END_TEST

START_TEST(heartbeats_are_no_progress)
{
    sample.load_per_s = 200000;
    sample.is_receiving = false;
    run_for(15, 2000);
    ck_assert(line.bytes_per_s == 0 && line.stalled_ms == 0);
    run_for(15, 2000);
    ck_assert(line.stalled_ms == 29000 && !line.is_narrow);
    sample.position++;
    run_for(1, 2000);
    ck_assert(line.stalled_ms == 0 && !line.is_narrow);
}
END_TEST

UNIT_MAIN("progress", begin, nullptr, {
    tcase_add_test(tc, the_time_left_falls_while_one_large_block_arrives);
    tcase_add_test(tc, the_rate_follows_the_line);
    tcase_add_test(tc, a_line_is_narrow_once_the_chain_has_outgrown_it_for_a_while);
    tcase_add_test(tc, a_slow_disk_or_processor_is_not_blamed_on_the_line);
    tcase_add_test(tc, heartbeats_are_no_progress);
})
