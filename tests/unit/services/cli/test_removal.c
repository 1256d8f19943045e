/* removal, board: nobody ends the quorum by mistake, and nobody stays a validator by a trick. */
#include "services/cli/ops/governance/removal.h"

#include <sodium.h>

#include "common/platform/os/clock.h"
#include "common/pure/base/hash.h"
#include "services/cli/ops/governance/board_client.h"
#include "services/cli/ops/governance/new_card.h"
#include "tests/support/unit.h"

constexpr unsigned HOUR_MS = 3600000;

static const struct row {
    const char *label;
    const char *working; /* a letter for each validator: n1, n2, ... */
    enum apm_err want;
    const char *part;
} rows[] = {
    {"all work", "yyyy", APM_OK, nullptr},
    {"another is away", "yyyn", APM_ERR_USAGE, "first get n4 to work, or remove it instead"},
    {"it is away itself", "nyyy", APM_OK, nullptr},
    {"one of five is away", "yyyyn", APM_OK, nullptr},
    {"two of five are away", "yyynn", APM_ERR_USAGE, "first get n5 to work"},
    {"three are needed", "yyy", APM_ERR_USAGE, "add-validator"},
};

static json_t *rows_of(const char *working)
{
    json_t *list = json_array();

    for (int i = 0; working[i] != 0; i++) {
        const struct hash instance = {{(uint8_t)(i + 1)}};
        json_array_append_new(list, json_pack("{s:o, s:s, s:b}", "id", json_sprintf("n%d", i + 1),
                                              "instance", hash_to_text(&instance).text, "active",
                                              working[i] == 'y'));
    }
    return list;
}

START_TEST(a_removal_leaves_a_quorum)
{
    const struct row *row = &rows[_i];
    struct command_error error = {0};
    json_t *list = rows_of(row->working);

    ck_assert_msg(removal_check(list, "n1", &error) == row->want, "%s", row->label);
    if (row->part != nullptr)
        ck_assert_msg(strstr(error.hint, row->part) != nullptr, "%s: %s", row->label, error.hint);
    json_decref(list);
}
END_TEST

/* Of n1, whose key in force is `own`. */
static struct proposal *rotation_of(const struct key *own)
{
    static const struct hash chain = {{7}}, replaces = {{1}};
    const struct electors electors = {.n_validators = 1, .validators = {*own}, .ids = {"n1"}};
    struct card card = {.id = "n1", .address = "host", .client_port = 1};
    struct error_detail detail = {""};
    struct proposal *proposal = nullptr;

    for (unsigned i = 0; i < CARD_SERVICES_N; i++)
        card.services[i].port = (uint16_t)(2 + i);
    json_t *event = json_pack("{s:s, s:{s:o, s:s, s:i}}", "type", "ValidatorKeyRotated", "payload",
                              "card", new_card_json(&card), "replaces",
                              hash_to_text(&replaces).text, "expires_at_ms", 2);
    ck_assert_msg(proposal_new(event, &chain, &electors, &proposal, &detail) == APM_OK, "%s",
                  detail.text);
    return proposal;
}

static const struct rotation {
    const char *label, *working;
    bool is_staged, is_accepted;
    enum apm_err want;
} rotations[] = {
    {"the others are a quorum", "yyyy", false, false, APM_OK},
    {"one of five is away", "yyyyn", false, false, APM_ERR_USAGE},
    {"its files wait", "yyyyn", true, false, APM_OK},
    {"it has approved", "yyyyn", false, true, APM_OK},
    {"it has lost its key, and does not work anyway", "nyyyn", false, false, APM_OK},
};

START_TEST(a_key_that_may_be_foreign_leaves_a_quorum)
{
    const struct rotation *row = &rotations[_i];
    struct command_error error = {0};
    struct error_detail detail;
    struct sign_pair own;

    ck_assert_int_eq(crypto_sign_keypair(own.public_key.b, own.secret), 0);
    struct proposal *proposal = rotation_of(&own.public_key);
    json_t *list = rows_of(row->working);
    if (row->is_accepted)
        ck_assert_int_eq(proposal_sign(proposal, &own, 1, &detail), APM_OK);
    ck_assert_msg(removal_check_proposal(list, proposal, row->is_staged, &error) == row->want, "%s",
                  row->label);
    json_decref(list);
    proposal_destroy(&proposal);
}
END_TEST

static struct proposal *removal_of(const char *id, uint64_t life_ms)
{
    static const struct electors electors = {.t0 = {.n = 0}};
    static const struct hash chain = {{7}};
    const char *some = "0100000000000000000000000000000000000000000000000000000000000000";
    struct error_detail detail = {""};
    struct proposal *proposal = nullptr;
    json_t *event =
        json_pack("{s:s, s:{s:s, s:s, s:I}}", "type", "ValidatorRemoved", "payload", "id", id,
                  "replaces", some, "expires_at_ms", (json_int_t)(clock_wall_ms() + life_ms));

    ck_assert_msg(proposal_new(event, &chain, &electors, &proposal, &detail) == APM_OK, "%s",
                  detail.text);
    return proposal;
}

static const struct earlier {
    const char *author;
    uint64_t life_ms;
    bool is_withdrawn, is_used;
} earlier[] = {
    {"n2", 20 * HOUR_MS, false, true},
    {"n2", 20 * HOUR_MS, true, false},
    {"n2", 11 * HOUR_MS, false, false}, /* it would end too early */
    {"n4", 20 * HOUR_MS, false, false}, /* its own: it could withdraw it */
    {"n2", 47 * HOUR_MS, false, true},
    {"n2", 49 * HOUR_MS, false, false}, /* approvals would be good for longer than is asked */
};

START_TEST(an_earlier_proposal_is_gone_on_with_if_it_can_be_relied_on)
{
    const struct earlier *row = &earlier[_i];
    struct board *board = calloc(1, sizeof(*board));
    struct proposal *wanted = removal_of("n4", 24 * HOUR_MS);

    ck_assert_ptr_nonnull(board);
    board->n = 1;
    board->list[0] = (struct notice){.proposal = removal_of("n4", row->life_ms),
                                     .is_withdrawn = row->is_withdrawn};
    (void)snprintf(board->list[0].author, sizeof(board->list[0].author), "%s", row->author);
    ck_assert_ptr_eq(board_find_alike(board, wanted),
                     row->is_used ? board->list[0].proposal : nullptr);
    proposal_destroy(&wanted);
    board_destroy(&board);
}
END_TEST

UNIT_MAIN("removal", nullptr, nullptr, {
    tcase_add_loop_test(tc, a_removal_leaves_a_quorum, 0, N_ELEMENTS(rows));
    tcase_add_loop_test(tc, a_key_that_may_be_foreign_leaves_a_quorum, 0, N_ELEMENTS(rotations));
    tcase_add_loop_test(tc, an_earlier_proposal_is_gone_on_with_if_it_can_be_relied_on, 0,
                        N_ELEMENTS(earlier));
})
