/* seats: which validators a read relies on. */
#include "services/libapm2/transport/seats.h"

#include "tests/support/unit.h"

static struct apm2_cluster cluster;
static struct link links[4];
static struct seats seats;

static void setup(void)
{
    memset(&cluster, 0, sizeof(cluster));
    cluster.members.n = 4;
    seats = (struct seats){.cluster = &cluster, .n = 4, .n_links = 4, .n_needed = 2};
    for (uint32_t i = 0; i < 4; i++) {
        links[i] = (struct link){.seat = i, .status.state = CONNECTION_UP};
        links[i].node[0] = cluster.members.cards[i].id[0] = (char)('a' + i);
        seats.seated[i] = seats.links[i] = &links[i];
    }
}

START_TEST(a_demoted_seat_comes_back_only_after_the_others)
{
    seats.first = 3;
    ck_assert_uint_eq(seats_best(&seats, 0xf, 2), 0x9);
    seats_demote(&seats, 0x8);
    ck_assert_uint_eq(seats_best(&seats, 0xf, 2), 0x3);
    seats_demote(&seats, 0x1);
    ck_assert_uint_eq(seats_best(&seats, 0xf, 2), 0x6);
    seats_demote(&seats, 0x4);
    ck_assert_uint_eq(seats_best(&seats, 0xf, 2), 0xa);
    ck_assert_uint_eq(seats_best(&seats, 0xa, 1), 0x2);
}
END_TEST

START_TEST(liars_come_after_nodes_that_are_down)
{
    seats_doubt(&seats, 0);
    links[1].status.state = CONNECTION_REFUSED;
    seats_demote(&seats, 0xc);
    ck_assert_uint_eq(seats_best(&seats, 0xf, 2), 0xc);
    ck_assert_uint_eq(seats_best(&seats, 0xf, 3), 0xe);
    ck_assert_uint_eq(seats_best(&seats, 0x1, 2), 0x1);
}
END_TEST

UNIT_MAIN("seats", setup, NULL, {
    tcase_add_test(tc, a_demoted_seat_comes_back_only_after_the_others);
    tcase_add_test(tc, liars_come_after_nodes_that_are_down);
})
