/* etcd_large_writes: the limits that docs/etcd.md states, and the order of turns. */
#include "services/gateway/etcd/plan/etcd_large_writes.h"

#include "common/pure/base/limits.h"
#include "tests/support/unit.h"

START_TEST(writes_take_turns_in_the_order_of_their_arrival)
{
    struct etcd_large_writes writes = {.n_bytes = 0};
    struct etcd_large_write all[5] = {{.size = 0}};

    for (int i = 0; i < 4; i++)
        ck_assert(etcd_large_writes_enter(&writes, &all[i], MIB, 0) == (i < 2));
    etcd_large_writes_leave(&writes, &all[2]); /* its client has hung up */
    ck_assert_ptr_null(etcd_large_writes_next(&writes, 0));
    etcd_large_writes_leave(&writes, &all[0]);
    ck_assert(!etcd_large_writes_enter(&writes, &all[4], MIB, 0));
    ck_assert_ptr_eq(etcd_large_writes_next(&writes, 0), &all[3]);
    ck_assert(etcd_large_writes_enter(&writes, &all[3], MIB + 1, 0));
    ck_assert_ptr_null(etcd_large_writes_next(&writes, 0));
    for (int i = 0; i < 5; i++)
        etcd_large_writes_leave(&writes, &all[i]);
    ck_assert_uint_eq(writes.n_bytes, 0);
}
END_TEST

START_TEST(less_is_under_way_for_a_minute_after_the_use_of_a_lease)
{
    struct etcd_large_writes writes = {.n_bytes = 0};
    struct etcd_large_write all[3] = {{.size = 0}};

    etcd_large_writes_note_lease(&writes, 1000);
    for (int i = 0; i < 3; i++)
        ck_assert(etcd_large_writes_enter(&writes, &all[i], 128 * KIB, 1000) == (i < 2));
    ck_assert_ptr_null(etcd_large_writes_next(&writes, 60999));
    ck_assert_ptr_eq(etcd_large_writes_next(&writes, 61000), &all[2]);
}
END_TEST

UNIT_MAIN("etcd_large_writes", nullptr, nullptr, {
    tcase_add_test(tc, writes_take_turns_in_the_order_of_their_arrival);
    tcase_add_test(tc, less_is_under_way_for_a_minute_after_the_use_of_a_lease);
})
