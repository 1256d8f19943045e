/* peer_table: which validators a read relies on, and at which one a session stays. */
#include "services/libapm2/transport/peer_table.h"

#include "tests/support/unit.h"

static struct apm2_cluster cluster;
static struct link links[4];
static struct peer_table peers;

static void setup(void)
{
    memset(&cluster, 0, sizeof(cluster));
    cluster.members.n = 4;
    peers = (struct peer_table){.cluster = &cluster, .n = 4, .n_links = 4, .n_needed = 2};
    for (uint32_t i = 0; i < 4; i++) {
        links[i] = (struct link){.peer = i, .status.state = CONNECTION_UP};
        links[i].node[0] = cluster.members.cards[i].id[0] = (char)('a' + i);
        peers.by_peer[i] = peers.links[i] = &links[i];
    }
}

START_TEST(a_demoted_peer_comes_back_only_after_the_others)
{
    peers.first = 3;
    ck_assert_uint_eq(peer_table_best(&peers, 0xf, 2), 0x9);
    peer_table_demote(&peers, 0x8);
    ck_assert_uint_eq(peer_table_best(&peers, 0xf, 2), 0x3);
    peer_table_demote(&peers, 0x1);
    ck_assert_uint_eq(peer_table_best(&peers, 0xf, 2), 0x6);
    peer_table_demote(&peers, 0x4);
    ck_assert_uint_eq(peer_table_best(&peers, 0xf, 2), 0xa);
    ck_assert_uint_eq(peer_table_best(&peers, 0xa, 1), 0x2);
}
END_TEST

START_TEST(liars_come_after_nodes_that_are_down)
{
    peer_table_doubt(&peers, 0);
    links[1].status.state = CONNECTION_REFUSED;
    peer_table_demote(&peers, 0xc);
    ck_assert_uint_eq(peer_table_best(&peers, 0xf, 2), 0xc);
    ck_assert_uint_eq(peer_table_best(&peers, 0xf, 3), 0xe);
    ck_assert_uint_eq(peer_table_best(&peers, 0x1, 2), 0x1);
}
END_TEST

static void place(const uint32_t distances_us[4])
{
    for (uint32_t i = 0; i < 4; i++)
        links[i].status.distance_us = distances_us[i];
}

static const struct {
    uint32_t distances_us[4], first, near;
    uint64_t readers;
} layouts[] = {
    {{30, 40, 20, 50}, 3, 3, 0x9},                 /* one host */
    {{100, 1900, 900, 1500}, 1, 1, 0x6},           /* the zones of one region */
    {{300, 400, 80000, 90000}, 1, 1, 0x3},         /* two sites */
    {{300, 400, 80000, 90000}, 2, 0, 0x3},         /* ... from a node of the other site */
    {{100000, 120000, 140000, 110000}, 2, 2, 0xc}, /* all about equally far */
    {{150000, 80000, 30000, 5000}, 0, 3, 0xc},     /* not just a nearer one */
};

START_TEST(much_nearer_nodes_are_preferred)
{
    place(layouts[_i].distances_us);
    peers.first = layouts[_i].first;
    ck_assert_uint_eq(peer_table_near(&peers), layouts[_i].near);
    ck_assert_uint_eq(peer_table_best(&peers, 0xf, 2), layouts[_i].readers);
}
END_TEST

START_TEST(being_near_excuses_no_fault)
{
    place((uint32_t[]){50000, 300, 300, 300});
    peer_table_doubt(&peers, 1);
    links[2].status.state = CONNECTION_HANDSHAKING;
    ck_assert_uint_eq(peer_table_near(&peers), 3);
    links[3].status.state = CONNECTION_REJECTED;
    ck_assert_uint_eq(peer_table_near(&peers), 0);
    links[3].status.state = CONNECTION_UP;
    peer_table_demote(&peers, 0x8);
    ck_assert_uint_eq(peer_table_best(&peers, 0x9, 1), 0x1);
}
END_TEST

START_TEST(a_first_node_is_awaited_only_once_it_has_taken_the_connection)
{
    links[0].status.state = CONNECTION_HANDSHAKING;
    ck_assert_uint_eq(peer_table_near(&peers), 0);
    links[0].status.state = CONNECTION_DIALING;
    ck_assert_uint_eq(peer_table_near(&peers), 1);
    for (uint32_t i = 1; i < 4; i++)
        links[i].status.state = CONNECTION_HANDSHAKING;
    ck_assert_uint_eq(peer_table_near(&peers), 0);
}
END_TEST

UNIT_MAIN("peer_table", setup, nullptr, {
    tcase_add_test(tc, a_demoted_peer_comes_back_only_after_the_others);
    tcase_add_test(tc, liars_come_after_nodes_that_are_down);
    tcase_add_loop_test(tc, much_nearer_nodes_are_preferred, 0, N_ELEMENTS(layouts));
    tcase_add_test(tc, being_near_excuses_no_fault);
    tcase_add_test(tc, a_first_node_is_awaited_only_once_it_has_taken_the_connection);
})
