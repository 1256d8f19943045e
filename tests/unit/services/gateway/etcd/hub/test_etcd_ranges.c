/* etcd_ranges: against a search through all ranges, and its depth with many equal ones. */
#include "services/gateway/etcd/hub/etcd_ranges.h"

#include <stdio.h>

#include "tests/support/unit.h"

constexpr unsigned N_NAMES = 300;
constexpr unsigned N_RANGES = 200;

static unsigned draw(unsigned below)
{
    static uint64_t state;

    state = state * UINT64_C(2862933555777941757) + 7;
    return (unsigned)(state >> 33) % below;
}

START_TEST(a_range_is_found_exactly_if_one_contains_the_name)
{
    static char names[N_NAMES + 8][4];
    static struct {
        struct etcd_range_node node;
        struct etcd_range range;
        unsigned from, n;
        bool is_in;
    } all[N_RANGES];
    struct etcd_ranges ranges = {.root = nullptr};

    for (unsigned i = 0; i < N_ELEMENTS(names); i++)
        (void)snprintf(names[i], sizeof(names[i]), "%03u", i);
    for (unsigned step = 0; step < 20000; step++) {
        const unsigned i = draw(N_RANGES), name = draw(N_NAMES), from = draw(N_NAMES), n = draw(5);
        const enum etcd_range_kind kind = n == 0   ? ETCD_RANGE_EMPTY
                                          : n == 1 ? ETCD_RANGE_ONE
                                                   : ETCD_RANGE_MANY;
        if (all[i].is_in)
            etcd_ranges_remove(&ranges, &all[i].node);
        all[i].range = (struct etcd_range){kind, names[from], names[from + n]};
        all[i].from = from;
        all[i].n = n;
        all[i].is_in = !all[i].is_in;
        if (all[i].is_in)
            etcd_ranges_add(&ranges, &all[i].node, &all[i].range);
        const struct etcd_range_node *found = etcd_ranges_find(&ranges, names[name]);
        bool exists = false, is_right = false;
        for (unsigned k = 0; k < N_RANGES; k++) {
            const bool has = all[k].is_in && name >= all[k].from && name < all[k].from + all[k].n;
            exists |= has;
            is_right |= has && found == &all[k].node;
        }
        if (exists ? !is_right : found != nullptr)
            ck_abort_msg("step %u", step);
    }
}
END_TEST

static unsigned depth_of(const struct treap_node *node)
{
    if (node == nullptr)
        return 0;
    const unsigned left = depth_of(node->children[0]), right = depth_of(node->children[1]);
    return 1 + (left > right ? left : right);
}

START_TEST(many_watches_of_one_key_leave_the_tree_shallow)
{
    static const struct etcd_range key = {ETCD_RANGE_ONE, "k", "k"};
    static struct etcd_range_node nodes[20000];
    struct etcd_ranges ranges = {.root = nullptr};

    for (size_t i = 0; i < N_ELEMENTS(nodes); i++)
        etcd_ranges_add(&ranges, &nodes[i], &key);
    ck_assert_uint_ge(depth_of(ranges.root), 15);
    ck_assert_uint_lt(depth_of(ranges.root), 60);
}
END_TEST

UNIT_MAIN("etcd_ranges", nullptr, nullptr, {
    tcase_add_test(tc, a_range_is_found_exactly_if_one_contains_the_name);
    tcase_add_test(tc, many_watches_of_one_key_leave_the_tree_shallow);
})
