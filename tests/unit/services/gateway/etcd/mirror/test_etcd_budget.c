/* etcd_budget: the shares of memory that docs/etcd.md states, and which mirror gives way. */
#include "services/gateway/etcd/mirror/etcd_budget.h"

#include "common/pure/base/ids.h"
#include "tests/support/unit.h"

#define M(n) ((uint64_t)(n) << 20)
#define HAS(present, history) {M(present), M(history), M(present), (history) > 0, false}

START_TEST(the_default_follows_the_memory)
{
    static const uint64_t rows[][2] = {
        {0, 4000}, {9000, 4000}, {2000, 1500}, {600, 344}, {200, 100}};

    for (size_t i = 0; i < N_ELEMENTS(rows); i++) {
        const struct etcd_budget budget = etcd_budget_of(UINT64_MAX, M(rows[i][0]), M(8000));
        ck_assert(budget.is_shared);
        ck_assert_uint_eq(budget.n_bytes, M(rows[i][1]));
    }
    ck_assert_uint_eq(etcd_budget_of(0, 0, M(8000)).n_bytes, 0);
    ck_assert_uint_eq(etcd_budget_of(M(500), M(200), M(8000)).n_bytes, M(500));
    ck_assert(!etcd_budget_of(M(500), 0, M(8000)).is_shared);
}
END_TEST

/* With a budget of 1,000 MiB. */
static const struct {
    struct etcd_usage mirrors[2];
    bool is_shared;
    enum etcd_saving saving;
    size_t index;
} cases[] = {
    {{HAS(900, 100), HAS(0, 1000)}, false, ETCD_SAVE_NOTHING, 0},
    {{HAS(1000, 1), HAS(0, 900)}, false, ETCD_SAVE_HISTORY, 0},
    {{HAS(1000, 0), HAS(1001, 0)}, false, ETCD_SAVE_MIRROR, 1},
    {{HAS(400, 6), HAS(0, 350)}, true, ETCD_SAVE_NOTHING, 0},
    {{HAS(400, 7), HAS(0, 350)}, true, ETCD_SAVE_HISTORY, 1},
    {{HAS(10, 2), HAS(990, 1)}, true, ETCD_SAVE_HISTORY, 0},
    {{HAS(11, 2), HAS(990, 0)}, true, ETCD_SAVE_MIRROR, 1},
    /* One that is still loading counts with the size that it will have. */
    {{HAS(600, 0), {M(401), 0, M(700), false, false}}, true, ETCD_SAVE_MIRROR, 1},
    /* One that tries again displaces neither keys nor history. */
    {{HAS(900, 0), {M(101), 0, M(101), false, true}}, true, ETCD_SAVE_MIRROR, 1},
    {{HAS(800, 100), {M(101), 0, M(101), false, true}}, true, ETCD_SAVE_MIRROR, 1},
    {{HAS(1001, 0), {0, 0, 0, false, true}}, true, ETCD_SAVE_MIRROR, 0},
    /* Unless it has become so small that it would fit twice. */
    {{HAS(800, 200), {M(1), 0, M(100), false, true}}, true, ETCD_SAVE_HISTORY, 0},
    {{HAS(800, 200), {M(1), 0, M(101), false, true}}, true, ETCD_SAVE_MIRROR, 1},
    {{{M(999), M(2), M(999), false, false}, HAS(0, 0)}, true, ETCD_SAVE_NOTHING, 0},
};

START_TEST(the_mirror_that_takes_most_gives_way)
{
    const struct etcd_usage *mirrors = cases[_i].mirrors;
    const struct etcd_usage total = {
        .n_present_bytes = mirrors[0].n_present_bytes + mirrors[1].n_present_bytes,
        .n_history_bytes = mirrors[0].n_history_bytes + mirrors[1].n_history_bytes};
    const struct etcd_budget budget = {M(1000), cases[_i].is_shared};
    size_t index;

    ck_assert_int_eq(etcd_budget_next(budget, &total, mirrors, 2, &index), cases[_i].saving);
    ck_assert(cases[_i].saving == ETCD_SAVE_NOTHING || index == cases[_i].index);
}
END_TEST

UNIT_MAIN("etcd_budget", nullptr, nullptr, {
    tcase_add_test(tc, the_default_follows_the_memory);
    tcase_add_loop_test(tc, the_mirror_that_takes_most_gives_way, 0, N_ELEMENTS(cases));
})
