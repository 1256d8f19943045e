/* The tree against an array of stamps. */
#include "services/anti-entropy/merged/due_tree.h"
#include "tests/sim/world/rng.h"
#include "tests/support/unit.h"

START_TEST(the_next_due_key_is_that_of_a_plain_search)
{
    uint64_t stamps[256] = {0};
    struct treap_node *tree = nullptr;
    struct rng rng = {1};

    for (uint32_t i = 0; i < 20000; i++) {
        const uint8_t key = (uint8_t)rng_next(&rng), after = (uint8_t)rng_next(&rng);
        const uint64_t limit = rng_below(&rng, 30);
        stamps[key] = rng_chance(&rng, 300) ? 0 : rng_between(&rng, 1, 200);
        if (stamps[key] == 0)
            due_tree_remove(&tree, span_of(&key, 1));
        else
            due_tree_set(&tree, span_of(&key, 1), stamps[key], rng_next(&rng));
        uint32_t next = after + 1u;
        while (next < 256 && (stamps[next] == 0 || stamps[next] > limit))
            next++;
        const struct span found = due_tree_next(tree, span_of(&after, 1), limit);
        ck_assert_uint_eq(found.size > 0 ? found.data[0] : 256, next);
    }
    due_tree_destroy(&tree);
}
END_TEST

UNIT_MAIN("due_tree", nullptr, nullptr,
          { tcase_add_test(tc, the_next_due_key_is_that_of_a_plain_search); })
