/* connection_rank: who makes room when all places are taken. */
#include "tests/support/unit.h"

#include "common/platform/net/connection_rank.h"

#define PLACES 512u
#define OF_ONE_KEY 25u

static struct connection connections[GUARD_CONNECTIONS_MAX];

/* The first `n_good` are in good standing, under many keys. The others have just come. */
static void fill(uint32_t n_good)
{
    for (uint32_t i = 0; i < PLACES; i++)
        connections[i] = (struct connection){
            .fd = (int)i + 1,
            .number = i,
            .standing = i < n_good ? STANDING_GOOD : STANDING_OPEN,
            .owner = i < n_good ? i / OF_ONE_KEY : GUARD_NOBODY,
        };
}

START_TEST(strangers_displace_nobody_in_good_standing)
{
    fill(PLACES / 2);
    ck_assert_ptr_eq(connection_least_entitled(connections, 0), &connections[PLACES / 2]);
}
END_TEST

START_TEST(many_keys_lock_no_newcomer_out)
{
    fill(PLACES - (uint32_t)_i);
    ck_assert_ptr_eq(connection_least_entitled(connections, 0), &connections[0]);
}
END_TEST

UNIT_MAIN("connection_rank", NULL, NULL, {
    tcase_add_test(tc, strangers_displace_nobody_in_good_standing);
    tcase_add_loop_test(tc, many_keys_lock_no_newcomer_out, 0, 3);
})
