#include "tests/support/unit.h"

#include "common/platform/os/beat.h"

START_TEST(a_beat_comes_once_in_each_period)
{
    for (uint64_t now_ms = 0; now_ms < 2000; now_ms += 37) {
        uint64_t next_ms = beat_next_ms("n1", now_ms, 1000);
        ck_assert(next_ms > now_ms && next_ms <= now_ms + 1000);
        ck_assert_uint_eq(beat_next_ms("n1", next_ms - 1, 1000), next_ms);
        ck_assert_uint_eq(beat_next_ms("n1", next_ms, 1000), next_ms + 1000);
    }
}
END_TEST

START_TEST(a_longer_period_falls_on_the_beats_of_a_shorter_one)
{
    uint64_t next_ms = beat_next_ms("frankfurt-2", 123456, 2000);

    ck_assert_uint_eq(beat_next_ms("frankfurt-2", next_ms - 1, 1000), next_ms);
}
END_TEST

START_TEST(the_nodes_of_a_development_cluster_take_turns)
{
    static const char *const nodes[] = {"n1", "n2", "n3", "n4"};

    for (size_t i = 0; i < 4; i++) {
        uint64_t beat_ms = beat_next_ms(nodes[i], 5000, 1000);
        for (size_t j = 0; j < 4; j++)
            ck_assert_uint_gt(beat_next_ms(nodes[j], beat_ms - (i != j), 1000), beat_ms + 100);
    }
}
END_TEST

UNIT_MAIN("beat", nullptr, nullptr, {
    tcase_add_test(tc, a_beat_comes_once_in_each_period);
    tcase_add_test(tc, a_longer_period_falls_on_the_beats_of_a_shorter_one);
    tcase_add_test(tc, the_nodes_of_a_development_cluster_take_turns);
})
