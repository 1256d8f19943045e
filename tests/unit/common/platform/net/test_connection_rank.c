/* connection_rank: who makes room when all places are taken. */
#include "tests/support/unit.h"

#include <netinet/in.h>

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

/* The first has one large message under way since now. All others hold less. */
static void hold(uint64_t since_ms, uint64_t now_ms)
{
    fill(0);
    for (uint32_t i = 0; i < PLACES; i++) {
        connections[i].untaken_bytes = i == 0 ? 1000000 : 20000 + i;
        connections[i].heard_ms = i == 0 ? now_ms : since_ms;
    }
}

START_TEST(of_one_address_the_largest_sender_goes)
{
    hold(5000, 5500);
    ck_assert_ptr_eq(connection_worst_sender(connections, PLACES, 5500), &connections[0]);
}
END_TEST

START_TEST(unfinished_messages_go_before_a_larger_new_one)
{
    hold(5000, 7000);
    connections[9].heard_ms = 4000;
    ck_assert_ptr_eq(connection_worst_sender(connections, PLACES, 7000), &connections[9]);
}
END_TEST

START_TEST(a_slow_message_is_not_one_that_stands_still)
{
    hold(5000, 5000);
    for (uint32_t i = 0; i < 2; i++) {
        const struct traffic traffic = {.received_bytes = connections[i].untaken_bytes + (i == 0)};
        connection_count(&connections[i], &traffic, 7000);
    }
    ck_assert_ptr_eq(connection_worst_sender(connections, 2, 7000), &connections[1]);
}
END_TEST

START_TEST(many_connections_of_one_address_count_together)
{
    const struct sockaddr_in other = {.sin_family = AF_INET, .sin_addr = {.s_addr = 77}};

    hold(5000, 5000);
    memcpy(&connections[0].peer.address, &other, sizeof(other));
    ck_assert_ptr_eq(connection_worst_sender(connections, PLACES, 5000), &connections[PLACES - 1]);
}
END_TEST

UNIT_MAIN("connection_rank", NULL, NULL, {
    tcase_add_test(tc, strangers_displace_nobody_in_good_standing);
    tcase_add_loop_test(tc, many_keys_lock_no_newcomer_out, 0, 3);
    tcase_add_test(tc, of_one_address_the_largest_sender_goes);
    tcase_add_test(tc, unfinished_messages_go_before_a_larger_new_one);
    tcase_add_test(tc, a_slow_message_is_not_one_that_stands_still);
    tcase_add_test(tc, many_connections_of_one_address_count_together);
})
