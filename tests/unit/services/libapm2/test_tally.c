#include "services/libapm2/confirm/tally.h"
#include "tests/support/unit.h"

/* Two characters for each peer: its fact and its details. A small letter is an absence, '!' a
 * failure, and the details '#' mean a digest without content. ". " is absent, "  " still awaited.
 */
static struct tally tally_of(const char *peers, uint64_t height, struct answer_digest *room)
{
    struct tally tally = {.digests = room, .n_peers = (uint32_t)strlen(peers) / 2};

    tally.n_needed = (tally.n_peers - 1) / 3 + 1;
    for (uint32_t i = 0; i < tally.n_peers; i++) {
        uint8_t fact = (uint8_t)peers[2 * i], details = (uint8_t)peers[2 * i + 1];
        room[i] = (struct answer_digest){.has_answered = fact != ' ' && fact != '.',
                                         .is_failure = fact == '!',
                                         .proves_nothing = fact == '!',
                                         .lacks_content = details == '#',
                                         .is_present = fact >= 'A' && fact <= 'Z',
                                         .is_near_end = details == '~',
                                         .height = height,
                                         .fact = {{fact}},
                                         .all = {{fact, details}}};
        tally.absent |= fact == '.' ? peer_bit(i) : 0;
    }
    return tally;
}

static const struct {
    const char *peers;
    uint64_t settled;
} reads[] = {
    {"A1      ", 0},          {"A1A1    ", 0x3}, {"X1A1    ", 0},   {"X1A1  A1", 0xa},
    {"A1A2    ", 0},   /* one of the two ends may be a lie */
    {"A1A2A3  ", 0x7}, /* renewals never make it fail */
    {"A1A2.   ", 0},          {"A1A2. . ", 0x3}, {"A1. . . ", 0},   {"A#A#    ", 0},
    {"X1A#A#  ", 0},          {"!1!1    ", 0}, /* the two others may answer */
    {"!1!1A1A1", 0xc},        {"!1!1!1  ", 0x7}, {"!1!1A1. ", 0x3}, {"X1X1A1A1      ", 0},
    {"X1X1A1A1A1    ", 0x1c},
};

START_TEST(a_read_settles)
{
    struct answer_digest room[7];
    const struct tally tally = tally_of(reads[_i].peers, 1, room);

    ck_assert_uint_eq(tally_settle(&tally), reads[_i].settled);
}
END_TEST

START_TEST(details_of_fewer_will_do_in_the_end)
{
    struct answer_digest room[4];
    struct tally tally = tally_of("A1A2X1  ", 1, room);

    ck_assert_uint_eq(tally_settle(&tally), 0);
    tally.is_overdue = true;
    ck_assert_uint_eq(tally_settle(&tally), 0x3);
}
END_TEST

/* Peer 0 agrees in the first round. */
static const struct {
    const char *rounds[HEARING_ROUNDS];
    bool is_idle;
    uint64_t guilty;
} hearings[] = {
    {{"A1A1X1  ", "A1A1Y1  ", "A1A1z1  "}, false, 0x4},
    {{"A1A1B1  ", "B1B1B1  ", "B1B1B1  "}, false, 0}, /* an honest change */
    {{"A1A1B1  ", "A1A1A1  ", "A1A1A1  "}, false, 0}, /* it answered first */
    {{"A1A1X1  ", "A1A1    ", "A1A1X1  "}, false, 0},
    {{"A1A1X1  ", "A1  X1  ", "A1A1X1  "}, false, 0}, /* one witness proves nothing */
    {{"a1a1B1  ", "a1a1C1  ", "a1a1D1  "}, false, 0}, /* brief leases between the answers */
    {{"a1a1B1  ", "a1a1C1  ", "a1a1D1  "}, true, 0x4},
    {{"a1a1B1  ", "a1a1B1  ", "a1a1B1  "}, false, 0x4},
    {{"A~A~a1  ", "A~A~a1  ", "A~A~a1  "}, true, 0}, /* its clock is ahead */
    {{"A~A~X1  ", "A~A~X1  ", "A~A~X1  "}, true, 0x4},
    {{"A1A1!1  ", "A1A1!1  ", "A1A1!1  "}, true, 0},
};

START_TEST(only_liars_are_named)
{
    struct answer_digest room[HEARING_ROUNDS][4];
    struct tally rounds[HEARING_ROUNDS];
    uint64_t suspects = UINT64_MAX;

    for (uint32_t i = 0; i < HEARING_ROUNDS; i++) {
        rounds[i] = tally_of(hearings[_i].rounds[i], hearings[_i].is_idle ? 5 : 5 + i, room[i]);
        suspects &= tally_dissenters(&rounds[i], &room[0][0]);
    }
    ck_assert_uint_eq(tally_convict(&rounds[0], &rounds[HEARING_ROUNDS - 1], &room[0][0], suspects),
                      hearings[_i].guilty);
}
END_TEST

UNIT_MAIN("tally", nullptr, nullptr, {
    tcase_add_loop_test(tc, a_read_settles, 0, N_ELEMENTS(reads));
    tcase_add_test(tc, details_of_fewer_will_do_in_the_end);
    tcase_add_loop_test(tc, only_liars_are_named, 0, N_ELEMENTS(hearings));
})
