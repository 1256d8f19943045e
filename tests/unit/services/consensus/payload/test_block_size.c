/*
 * block_size: a leader with an endless queue, where a block takes a round trip and its work.
 */
#include "tests/support/unit.h"

#include "common/pure/event/cost.h"
#include "services/consensus/payload/block_size.h"

static const struct line {
    const char *label;
    uint64_t rtt_ms;
    uint64_t cost_per_ms; /* that the validators or the line manage */
    uint64_t least, most; /* of the tenth block */
} lines[] = {
    {"one machine", 0, 1000, BLOCK_COST_LEAST, BLOCK_COST_LEAST},
    {"one town", 5, 1000, BLOCK_COST_LEAST, BLOCK_COST_LEAST},
    {"far, and quick", 200, 5000, BLOCK_COST_MAX, BLOCK_COST_MAX},
    {"far, and busy", 150, 1000, 140000, 150000},
    {"far, and narrow", 200, 130, BLOCK_COST_LEAST, BLOCK_COST_LEAST},
};

START_TEST(blocks_grow_only_while_the_distance_is_what_they_wait_for)
{
    const struct line *line = &lines[_i];
    struct block_size last = {0, 0};
    uint64_t now_ms = 1000;

    for (uint32_t i = 0; i < 10; i++) {
        uint64_t cost = block_size_next(&last, line->rtt_ms, now_ms);
        last = (struct block_size){cost < BLOCK_COST_MAX ? cost : BLOCK_COST_MAX, now_ms};
        now_ms += line->rtt_ms + last.cost / line->cost_per_ms;
    }
    ck_assert_msg(last.cost >= line->least && last.cost <= line->most, "%s: %llu", line->label,
                  (unsigned long long)last.cost);
    ck_assert_uint_eq(block_size_next(&last, line->rtt_ms, now_ms + 5000), BLOCK_COST_LEAST);
}
END_TEST

START_TEST(the_least_block_holds_two_of_the_most_expensive_bundles)
{
    uint32_t most = BUNDLE_ROTATIONS_MAX * cost_of_event(EVENT_KeyRotated, 0) +
                    (BUNDLE_EVENTS_MAX - 1) * cost_of_event(EVENT_CapabilityDelegated, 0) +
                    cost_of_event(EVENT_CapabilityDelegated, BUNDLE_BYTES_MAX);

    ck_assert_uint_le(2 * most, BLOCK_COST_LEAST);
}
END_TEST

UNIT_MAIN("block_size", nullptr, nullptr, {
    tcase_add_loop_test(tc, blocks_grow_only_while_the_distance_is_what_they_wait_for, 0,
                        N_ELEMENTS(lines));
    tcase_add_test(tc, the_least_block_holds_two_of_the_most_expensive_bundles);
})
