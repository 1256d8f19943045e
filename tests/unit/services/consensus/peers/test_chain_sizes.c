#include "services/consensus/peers/chain_sizes.h"
#include "tests/support/unit.h"

/* Long after a few large blocks, a peer that lacks them is still told about their size. */
START_TEST(a_burst_is_remembered_among_many_small_blocks)
{
    struct chain_sizes sizes = {};
    uint64_t bytes = 0;

    for (uint64_t height = 1; height <= 10000; height++) {
        bytes += height > 100 && height <= 105 ? 1000000 : 300;
        chain_sizes_note(&sizes, height, bytes);
    }
    ck_assert_uint_eq(chain_sizes_above(&sizes, 10000), 0);
    ck_assert_double_eq_tol((double)chain_sizes_above(&sizes, 105), 9895 * 300, 10);
    ck_assert_double_eq_tol((double)chain_sizes_above(&sizes, 100), 9895 * 300 + 5000000, 10);
}
END_TEST

START_TEST(blocks_from_before_the_start_count_as_average_ones)
{
    struct chain_sizes sizes = {};

    chain_sizes_note(&sizes, 100, 0);
    ck_assert_uint_eq(chain_sizes_above(&sizes, 50), 0);
    chain_sizes_note(&sizes, 110, 5000);
    ck_assert_uint_eq(chain_sizes_above(&sizes, 50), 30000);
}
END_TEST

UNIT_MAIN("chain_sizes", nullptr, nullptr, {
    tcase_add_test(tc, a_burst_is_remembered_among_many_small_blocks);
    tcase_add_test(tc, blocks_from_before_the_start_count_as_average_ones);
})
