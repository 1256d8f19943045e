/* notices: what a node publishes binds nobody for longer than the cluster takes approvals, nor
 * after it was removed. */
#include "common/platform/governance/notices.h"

#include "common/platform/json/json_field.h"
#include "tests/support/unit.h"

#define NOW_MS 1800000000000u
#define DAY_MS 86400000ll

static struct board *board;

static void begin(void)
{
    board = calloc(1, sizeof(*board));
    ck_assert_ptr_nonnull(board);
    board->electors.t0.threshold = 1;
    board->electors.n_validators = 2;
    board->instances[0] = (struct hash){{1}}; /* whom the proposals remove */
    (void)snprintf(board->electors.ids[0], sizeof(board->electors.ids[0]), "n1");
    (void)snprintf(board->electors.ids[1], sizeof(board->electors.ids[1]), "n2");
}

static void end(void)
{
    board_destroy(&board);
}

/* As the n-th record of its author. */
static json_t *record_of(const char *author, long long life_ms, int n)
{
    static const struct hash instance = {{1}};
    const struct hash feed = {{(uint8_t)author[1]}};
    struct error_detail detail = {""};
    struct proposal *proposal = nullptr;
    json_t *event = json_pack("{s:s, s:{s:s, s:o, s:I}}", "type", "ValidatorRemoved", "payload",
                              "id", "n4", "replaces", json_of_hex(instance.b, sizeof(instance)),
                              "expires_at_ms", (json_int_t)((long long)NOW_MS + life_ms));

    ck_assert_msg(proposal_new(event, &board->chain, &board->electors, &proposal, &detail) ==
                      APM_OK,
                  "%s", detail.text);
    json_t *record =
        json_pack("{s:s, s:o, s:i, s:I, s:o, s:o}", "author", author, "feed",
                  json_of_hex(feed.b, sizeof(feed)), "seq", n, "time_ms", (json_int_t)NOW_MS, "id",
                  json_of_hex(proposal->content.b, sizeof(proposal->content)), "payload",
                  proposal_to_json(proposal));
    proposal_destroy(&proposal);
    ck_assert_ptr_nonnull(record);
    return record;
}

static void take(const char *author, long long life_ms, int n)
{
    json_t *record = record_of(author, life_ms, n);

    notices_take_proposal(board, record, NOW_MS);
    json_decref(record);
}

static const struct row {
    const char *label, *author;
    long long life_ms;
    uint32_t want;
} rows[] = {
    {"a week", "n1", 7 * DAY_MS, 1},
    {"as long as the cluster takes it", "n1", 30 * DAY_MS, 1},
    {"longer than that", "n1", 30 * DAY_MS + 1, 0},
    {"a clock that is 60 days ahead", "n1", 67 * DAY_MS, 0},
    {"expired, and still listed", "n1", -6 * DAY_MS, 1},
    {"expired long ago", "n1", -7 * DAY_MS, 0},
    {"who is no validator any more", "n3", 7 * DAY_MS, 0},
};

START_TEST(only_what_can_come_into_force_is_taken)
{
    take(rows[_i].author, rows[_i].life_ms, 1);
    ck_assert_msg(board->n == rows[_i].want, "%s", rows[_i].label);
}
END_TEST

/* All nodes agree on it, in whichever order the records came. */
START_TEST(the_last_to_publish_is_known)
{
    take("n2", DAY_MS, 1);
    take("n1", DAY_MS, 7);
    take("n2", DAY_MS, 3);
    take("n2", DAY_MS, 2);
    ck_assert_uint_eq(board->n, 1);
    ck_assert(board->list[0].is_shared);
    ck_assert_uint_eq(board->list[0].last.seq, 3);
    ck_assert_uint_eq(board->list[0].last.feed.b[0], '2');
}
END_TEST

static bool is_listed(long long life_ms)
{
    for (uint32_t i = 0; i < board->n; i++)
        if (board->list[i].proposal->expires_at_ms == (uint64_t)((long long)NOW_MS + life_ms))
            return true;
    return false;
}

START_TEST(only_a_finished_proposal_gives_way)
{
    json_t *withdrawal = record_of("n1", 3 * DAY_MS, 0);

    notices_take_withdrawal(board, withdrawal, NOW_MS);
    json_decref(withdrawal);
    take("n1", DAY_MS, 1);
    take("n1", -DAY_MS, 2);
    take("n1", 3 * DAY_MS, 3);
    ck_assert(board->list[2].is_withdrawn);
    for (int n = 4; n <= (int)BOARD_SHARE + 2; n++)
        take("n1", n * DAY_MS, n);
    ck_assert(is_listed(DAY_MS) && !is_listed(-DAY_MS) && !is_listed(3 * DAY_MS));

    ck_assert(!notices_have_room(board, "n1", NOW_MS));
    take("n1", 29 * DAY_MS, 29);
    ck_assert(is_listed(DAY_MS) && !is_listed(29 * DAY_MS));
    take("n2", 29 * DAY_MS, 1);
    ck_assert(is_listed(29 * DAY_MS));

    board->instances[0] = (struct hash){{2}}; /* all are over */
    ck_assert(notices_have_room(board, "n1", NOW_MS));
}
END_TEST

START_TEST(what_another_has_published_is_not_withdrawn)
{
    json_t *withdrawal = record_of("n1", DAY_MS, 0);

    notices_take_withdrawal(board, withdrawal, NOW_MS);
    json_decref(withdrawal);
    take("n1", DAY_MS, 1);
    take("n2", DAY_MS, 1);
    ck_assert(!board->list[0].is_withdrawn);
}
END_TEST

UNIT_MAIN("notices", begin, end, {
    tcase_add_loop_test(tc, only_what_can_come_into_force_is_taken, 0, N_ELEMENTS(rows));
    tcase_add_test(tc, the_last_to_publish_is_known);
    tcase_add_test(tc, only_a_finished_proposal_gives_way);
    tcase_add_test(tc, what_another_has_published_is_not_withdrawn);
})
