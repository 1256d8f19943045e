/* etcd_fullness: which stores raise the alarm. */
#include "services/gateway/etcd/mirror/etcd_fullness.h"

#include "common/pure/base/ids.h"
#include "tests/support/unit.h"

static const struct {
    struct etcd_amount used, left;
    bool is_low, is_full;
} cases[] = {
    {{1000000, 1000000000}, {128, 1572864}, false, false}, /* the largest request fits */
    {{1000000, 1000000000}, {127, 1572864}, true, true},
    {{1000000, 1000000000}, {128, 1572863}, true, true},
    {{0, 0}, {16, 4096}, true, false}, /* a small quota that is empty */
    {{31, 3100}, {1, 256}, true, false},
    {{32, 3200}, {1, 256}, true, true},
    {{3, 3200000}, {900, 100001}, true, false},
    {{3, 3200000}, {900, 100000}, true, true},
    {{0, 0}, {0, 4096}, true, true}, /* others have taken it all */
    {{0, 0}, {16, 0}, true, true},
};

START_TEST(a_store_is_full_when_little_is_left)
{
    ck_assert(etcd_room_is_low(cases[_i].left) == cases[_i].is_low);
    ck_assert(etcd_store_is_full(cases[_i].used, cases[_i].left) == cases[_i].is_full);
}
END_TEST

UNIT_MAIN("etcd_fullness", nullptr, nullptr,
          { tcase_add_loop_test(tc, a_store_is_full_when_little_is_left, 0, N_ELEMENTS(cases)); })
