#include "tests/support/unit.h"

#include "services/consensus/payload/gathering.h"
#include "common/pure/base/ids.h"

constexpr unsigned BUILT_MS = 5000;
constexpr unsigned LONG_MAX_MS = 60;
#define NEVER UINT64_MAX

/* Times count from the last block. */
static const struct row {
    const char *label;
    uint32_t n_bundles;
    uint64_t round_trip_ms, certified_ms, enough_ms, ends_ms;
} rows[] = {
    {"a few clients", GATHERING_CROWD - 1, 0, 4, NEVER, 0},
    {"a crowd", GATHERING_CROWD, 0, 4, NEVER, 8},
    {"idle machines", 50, 0, 0, NEVER, 0},
    {"busy machines", 50, 0, 90, NEVER, 90 + GATHERING_MAX_MS},
    {"distance is no work", 50, 100, 102, NEVER, 104},
    {"the block fills", 50, 0, 10, 13, 13},
    {"no certificate", 50, 0, NEVER, NEVER, GATHERING_UNCERTIFIED_MS},
};

START_TEST(the_short_wait_ends_when_it_should)
{
    const struct row *row = &rows[_i];
    struct gathering gathering = {.rest_until_ms = row->round_trip_ms == 0 ? NEVER : 0};
    struct gathering_facts facts = {.now_ms = BUILT_MS - 1};
    uint64_t ms;

    gathering_begin(&gathering, &(struct gathering_block){row->n_bundles, BUILT_MS,
                                                          row->round_trip_ms, LONG_MAX_MS});
    do {
        ms = ++facts.now_ms - BUILT_MS;
        facts.is_certified = ms >= row->certified_ms;
        facts.has_enough = ms >= row->enough_ms;
    } while (gathering_goes_on(&gathering, &facts));
    ck_assert_msg(ms == row->ends_ms, "%s: %llu ms", row->label, (unsigned long long)ms);
    ck_assert(!gathering_goes_on(
        &gathering, &(struct gathering_facts){.now_ms = facts.now_ms, .is_certified = true}));
}
END_TEST

/* Four bundles arrive in each millisecond in which clients are ready. A block is certified in half
 * of the time of its commit. */
struct leader {
    struct gathering gathering;
    uint64_t now_ms, commit_ms;
    uint32_t n_ready, n_waiting;
    bool do_clients_return;
};

/* Returns the time until the next block. */
static uint64_t build_block(struct leader *leader)
{
    const struct gathering_block block = {leader->n_waiting, leader->now_ms, 0, LONG_MAX_MS};
    struct gathering_facts facts = {0};

    gathering_begin(&leader->gathering, &block);
    leader->n_waiting = 0;
    do {
        const uint64_t ms = ++leader->now_ms - block.built_ms;
        if (ms == leader->commit_ms && leader->do_clients_return)
            leader->n_ready += block.n_bundles;
        const uint32_t n_arrived = leader->n_ready < 4 ? leader->n_ready : 4;
        leader->n_ready -= n_arrived;
        leader->n_waiting += n_arrived;
        facts.now_ms = leader->now_ms;
        facts.is_certified = ms >= leader->commit_ms / 2;
        facts.is_committed = ms >= leader->commit_ms;
        facts.n_bundles = leader->n_waiting + (facts.is_committed ? 0 : block.n_bundles);
    } while (gathering_goes_on(&leader->gathering, &facts));
    return leader->now_ms - block.built_ms;
}

START_TEST(clients_that_come_back_share_one_block)
{
    struct leader leader = {
        .commit_ms = 6, .n_ready = 90, .n_waiting = 10, .do_clients_return = true};

    for (uint32_t i = 0; i < 100; i++) {
        ck_assert_uint_le(build_block(&leader), 6 + 100 / 4);
        ck_assert(i < 10 || leader.n_waiting >= 90);
    }
}
END_TEST

START_TEST(independent_requests_seldom_meet_the_long_wait)
{
    struct leader leader = {.commit_ms = 6, .n_ready = UINT32_MAX, .n_waiting = 10};
    uint64_t long_ms = 0;

    while (leader.now_ms < 600000) {
        const uint64_t ms = build_block(&leader);
        long_ms += ms > leader.commit_ms ? ms : 0;
    }
    ck_assert_uint_lt(long_ms, leader.now_ms / 100);
}
END_TEST

START_TEST(clients_that_stay_away_delay_a_block_only_briefly)
{
    struct leader quick = {.commit_ms = 2, .n_waiting = 50},
                  slow = {.commit_ms = 40, .n_waiting = 50};

    ck_assert_uint_le(build_block(&quick), 20);
    ck_assert_uint_eq(build_block(&slow), 40 / 2 + LONG_MAX_MS);
}
END_TEST

UNIT_MAIN("gathering", nullptr, nullptr, {
    tcase_add_loop_test(tc, the_short_wait_ends_when_it_should, 0, N_ELEMENTS(rows));
    tcase_add_test(tc, clients_that_come_back_share_one_block);
    tcase_add_test(tc, independent_requests_seldom_meet_the_long_wait);
    tcase_add_test(tc, clients_that_stay_away_delay_a_block_only_briefly);
})
