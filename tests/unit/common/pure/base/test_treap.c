/* A treap that counts the nodes of each subtree, against an array of nodes by key. */
#include "common/pure/base/treap.h"

#include "tests/sim/world/rng.h"
#include "tests/support/unit.h"

constexpr unsigned N = 4096;

static struct item {
    uint32_t key;
    uint32_t n_below; /* with itself */
    struct treap_node node;
} items[N][2]; /* two for each key, so that one can replace the other */
static struct treap_node *model[N];

static uint32_t size_of(const struct treap_node *tree)
{
    return tree != nullptr ? OWNER_OF(tree, struct item, node)->n_below : 0;
}

static int compare(const void *key, const struct treap_node *node)
{
    return (int)*(const uint32_t *)key - (int)OWNER_OF(node, struct item, node)->key;
}

static void refresh(struct treap_node *node)
{
    OWNER_OF(node, struct item, node)->n_below =
        1 + size_of(node->children[0]) + size_of(node->children[1]);
}

static const struct treap_rules rules = {compare, refresh};

/* Does the tree hold just the model's nodes from `from` to before `to`, in their order? */
static bool holds(const struct treap_node *tree, size_t from, size_t to, uint64_t priority_max)
{
    uint32_t n = 0;

    for (size_t i = from; i < to; i++)
        n += model[i] != nullptr;
    if (tree == nullptr)
        return n == 0;
    const size_t at = OWNER_OF(tree, struct item, node)->key;
    return at >= from && at < to && model[at] == tree && size_of(tree) == n &&
           tree->priority <= priority_max && holds(tree->children[0], from, at, tree->priority) &&
           holds(tree->children[1], at + 1, to, tree->priority);
}

static void put(struct treap_node **tree, uint32_t key, uint64_t priority)
{
    struct item *item = &items[key][model[key] == &items[key][0].node];

    item->key = key;
    item->node.priority = priority;
    ck_assert_ptr_eq(treap_put(tree, &key, &item->node, &rules), model[key]);
    model[key] = &item->node;
}

/* In the second run, many priorities are equal. */
START_TEST(order_priorities_and_summaries_hold_after_each_change)
{
    struct treap_node *tree = nullptr;
    struct rng rng = {1};

    for (uint32_t step = 0; step < 5000; step++) {
        const uint32_t key = (uint32_t)rng_below(&rng, 100);
        if (rng_chance(&rng, 600)) {
            put(&tree, key, _i == 0 ? rng_next(&rng) : rng_below(&rng, 4));
        } else {
            ck_assert_ptr_eq(treap_take(&tree, &key, &rules), model[key]);
            model[key] = nullptr;
        }
        ck_assert(holds(tree, 0, 100, UINT64_MAX));
    }
}
END_TEST

static uint32_t depth_of(const struct treap_node *tree)
{
    if (tree == nullptr)
        return 0;
    const uint32_t low = depth_of(tree->children[0]), high = depth_of(tree->children[1]);
    return 1 + (low > high ? low : high);
}

/* A random tree of n nodes is about 4.3 ln n deep, which is 36 here. */
START_TEST(sorted_input_leaves_the_tree_shallow)
{
    struct treap_node *tree = nullptr;
    struct rng rng = {1};

    for (uint32_t i = 0; i < N; i++)
        put(&tree, i, rng_next(&rng));
    ck_assert_uint_eq(size_of(tree), N);
    ck_assert_uint_le(depth_of(tree), 40);
}
END_TEST

UNIT_MAIN("treap", nullptr, nullptr, {
    tcase_add_loop_test(tc, order_priorities_and_summaries_hold_after_each_change, 0, 2);
    tcase_add_test(tc, sorted_input_leaves_the_tree_shallow);
})
