/* connection_rank: who makes room when all places are taken. */
#include "tests/support/unit.h"

#include <netinet/in.h>

#include "common/platform/net/connection_rank.h"

constexpr unsigned PLACES = 512;
constexpr unsigned OF_ONE_KEY = 25;

static struct connection connections[GUARD_CONNECTIONS_MAX];

/* The first `n_good` are in good standing, under many keys. The others have just come. */
static void fill(uint32_t n_good)
{
    for (uint32_t i = 0; i < PLACES; i++)
        connections[i] = (struct connection){
            .fd = (int)i + 1,
            .number = i,
            .standing = i < n_good ? STANDING_GOOD : STANDING_OPEN,
            .was_heard = i < n_good,
            .owner = i < n_good ? i / OF_ONE_KEY : GUARD_NOBODY,
        };
}

START_TEST(strangers_displace_nobody_in_good_standing)
{
    fill(PLACES / 2);
    ck_assert_ptr_eq(connection_least_entitled(connections, PLACES, 0),
                     &connections[PLACES * 3 / 4]);
    ck_assert_ptr_eq(connection_least_entitled(connections, PLACES, 1000),
                     &connections[PLACES / 2]);
}
END_TEST

START_TEST(half_of_a_crowd_has_a_second_for_its_handshake)
{
    fill(PLACES - 16);
    for (uint32_t now_ms = 0; now_ms < 1000; now_ms++) {
        struct connection *place = connection_least_entitled(connections, PLACES, now_ms);
        ck_assert_ptr_eq(place, &connections[PLACES - 8 + now_ms % 8]);
        place->number = PLACES + now_ms;
        place->accepted_ms = now_ms;
    }
    ck_assert_ptr_eq(connection_least_entitled(connections, PLACES, 1000),
                     &connections[PLACES - 16]);
}
END_TEST

START_TEST(many_keys_lock_no_newcomer_out)
{
    const uint32_t n_good = PLACES - (uint32_t)_i, tenant = 1000, other = 1001;

    fill(n_good);
    for (uint32_t i = 0; i < n_good; i++)
        connections[i].owner = tenant;
    ck_assert(!connection_free_standing(connections, PLACES, tenant, n_good));
    ck_assert(connection_free_standing(connections, PLACES, other, n_good));
    ck_assert_ptr_eq(connection_least_entitled(connections, PLACES, 0), &connections[n_good - 1]);
}
END_TEST

START_TEST(a_newcomer_takes_no_place_of_a_modest_tenant)
{
    fill(PLACES - 1);
    ck_assert(connection_free_standing(connections, PLACES, 1000, PLACES));
    ck_assert(!connection_free_standing(connections, PLACES, 1000, PLACES - 1));
    ck_assert_ptr_eq(connection_least_entitled(connections, PLACES, 0), &connections[PLACES - 1]);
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

static struct connection *worst_sender(uint32_t n, uint64_t now_ms)
{
    const struct waiting_limit limit = {WAITING_UNTAKEN, 1000000, false};

    return connection_over_limit(connections, n, &limit, now_ms);
}

static void move_to_another_address(struct connection *connection)
{
    const struct sockaddr_in other = {.sin_family = AF_INET, .sin_addr = {.s_addr = 77}};

    memcpy(&connection->peer.address, &other, sizeof(other));
}

START_TEST(of_one_address_the_largest_sender_goes)
{
    hold(5000, 5500);
    ck_assert_ptr_eq(worst_sender(PLACES, 5500), &connections[0]);
}
END_TEST

START_TEST(unfinished_messages_go_before_a_larger_new_one)
{
    hold(5000, 7000);
    connections[9].heard_ms = 4000;
    ck_assert_ptr_eq(worst_sender(PLACES, 7000), &connections[9]);
}
END_TEST

START_TEST(a_slow_message_is_not_one_that_stands_still)
{
    hold(5000, 5000);
    for (uint32_t i = 0; i < 2; i++) {
        const struct traffic traffic = {.received_bytes = connections[i].untaken_bytes + (i == 0)};
        connection_count(&connections[i], &traffic, 7000);
    }
    ck_assert_ptr_eq(worst_sender(2, 7000), &connections[1]);
}
END_TEST

START_TEST(many_connections_of_one_address_count_together)
{
    hold(5000, 5000);
    move_to_another_address(&connections[0]);
    ck_assert_ptr_eq(worst_sender(PLACES, 5000), &connections[PLACES - 1]);
}
END_TEST

/* The first has waited for seconds with little. All others are quick, and hold the rest. */
START_TEST(an_address_that_holds_most_displaces_no_slow_client)
{
    const struct waiting_limit limit = {(enum waiting)_i, 1000000, false};

    fill(0);
    for (uint32_t i = 0; i < PLACES; i++) {
        struct connection *it = &connections[i];
        it->untaken_bytes = it->unfinished_bytes = it->unread_bytes = i == 0 ? 90000 : 2000 + i;
        it->heard_ms = it->read_all_ms = i == 0 ? 1000 : 5000;
    }
    move_to_another_address(&connections[0]);
    ck_assert_ptr_eq(connection_over_limit(connections, PLACES, &limit, 5000),
                     &connections[PLACES - 1]);
}
END_TEST

static const struct waiting_limit per_owner = {WAITING_UNFINISHED, 1000, true};

/* Each from an address of its own. */
static void leave_unfinished(uint32_t place, uint32_t owner, uint64_t bytes)
{
    const struct sockaddr_in own = {.sin_family = AF_INET, .sin_addr = {.s_addr = place + 1}};

    connections[place].owner = owner;
    connections[place].unfinished_bytes = bytes;
    memcpy(&connections[place].peer.address, &own, sizeof(own));
}

START_TEST(an_owner_gains_no_room_by_more_addresses)
{
    fill(0);
    leave_unfinished(0, 1, 1000);
    leave_unfinished(1, 2, 600);
    leave_unfinished(2, 2, 400);
    ck_assert_ptr_null(connection_over_limit(connections, PLACES, &per_owner, 0));
    leave_unfinished(3, 2, 1);
    ck_assert_ptr_eq(connection_over_limit(connections, PLACES, &per_owner, 0), &connections[1]);
}
END_TEST

START_TEST(an_owner_gains_no_room_by_connections_that_said_nothing)
{
    fill(0);
    leave_unfinished(0, 1, 600);
    leave_unfinished(1, GUARD_NOBODY, 401);
    ck_assert_ptr_eq(connection_over_limit(connections, PLACES, &per_owner, 0), &connections[0]);
}
END_TEST

START_TEST(many_small_holders_stop_no_large_message_of_a_peer)
{
    fill(0);
    leave_unfinished(0, 1, 500);
    for (uint32_t i = 1; i <= 100; i++)
        leave_unfinished(i, GUARD_NOBODY, i == 7 ? 6 : 5);
    ck_assert_ptr_eq(connection_over_limit(connections, PLACES, &per_owner, 0), &connections[7]);
}
END_TEST

START_TEST(only_what_libzmq_held_for_a_whole_round_is_unfinished)
{
    struct connection connection = {.fd = 1};
    const struct traffic traffic = {.received_bytes = 90000};

    connection_count(&connection, &traffic, 0);
    connection_end_round(&connection, 10000);
    ck_assert_uint_eq(connection.unfinished_bytes, 0);
    connection_end_round(&connection, 0);
    ck_assert_uint_eq(connection.unfinished_bytes, 80000);
    connection.heard_bytes = 100;
    connection_count(&connection, &traffic, 0);
    connection_end_round(&connection, 0);
    ck_assert_uint_eq(connection.unfinished_bytes, 0);
}
END_TEST

UNIT_MAIN("connection_rank", nullptr, nullptr, {
    tcase_add_test(tc, a_newcomer_takes_no_place_of_a_modest_tenant);
    tcase_add_test(tc, strangers_displace_nobody_in_good_standing);
    tcase_add_test(tc, half_of_a_crowd_has_a_second_for_its_handshake);
    tcase_add_loop_test(tc, many_keys_lock_no_newcomer_out, 0, 3);
    tcase_add_test(tc, of_one_address_the_largest_sender_goes);
    tcase_add_test(tc, unfinished_messages_go_before_a_larger_new_one);
    tcase_add_test(tc, a_slow_message_is_not_one_that_stands_still);
    tcase_add_test(tc, many_connections_of_one_address_count_together);
    tcase_add_loop_test(tc, an_address_that_holds_most_displaces_no_slow_client, WAITING_UNTAKEN,
                        WAITING_UNREAD + 1);
    tcase_add_test(tc, an_owner_gains_no_room_by_more_addresses);
    tcase_add_test(tc, an_owner_gains_no_room_by_connections_that_said_nothing);
    tcase_add_test(tc, many_small_holders_stop_no_large_message_of_a_peer);
    tcase_add_test(tc, only_what_libzmq_held_for_a_whole_round_is_unfinished);
})
