#include "services/cli/governance/rewind.h"

#include "common/pure/base/hash.h"
#include "common/pure/base/quantity.h"
#include "common/pure/governance/parameter.h"
#include "common/pure/health/verdict.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/governance/decide.h"
#include "services/cli/governance/proposal_report.h"
#include "services/cli/ops/governance/validator_rows.h"
#include "services/cli/ops/lease/lease_text.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"

static bool is_ahead(const json_t *plan)
{
    return json_u64(plan, "ahead_ms") >= BLOCK_TIME_AHEAD_MS;
}

/* ---- what was made meanwhile ---- */

static enum apm_err add_capabilities(const struct target *target, const char *space, json_t *list,
                                     struct command_error *error)
{
    enum apm_err err = APM_OK;
    uint64_t cursor = 0;
    uint32_t at = 0;

    do {
        json_t *args = json_pack("{s:s, s:I}", "namespace", space, "cursor", (json_int_t)cursor);
        json_t *page = nullptr;
        err = ask_page(target, &(struct request){nullptr, "made_ahead", args}, &at, &page, error);
        (void)json_array_extend(list, json_object_get(page, "capabilities"));
        cursor = json_u64(page, "next");
        json_decref(page);
        json_decref(args);
    } while (cursor != 0);
    return err;
}

/* The rewind is a change of the parameters, so no other open one outlives it. */
static json_t *list_proposals(const struct board *board)
{
    json_t *list = json_array();
    char change[CHANGE_TEXT_BYTES];

    for (uint32_t i = 0; i < board->n; i++) {
        const struct proposal *proposal = board->list[i].proposal;
        enum proposal_state state = board_state(board, &board->list[i]);
        if ((state != PROPOSAL_OPEN && state != PROPOSAL_APPROVED) ||
            proposal->event.type == EVENT_ParameterChanged)
            continue;
        change_text(proposal, change);
        (void)json_array_append_new(
            list, json_pack("{s:s, s:s, s:I, s:I}", "id", hash_to_text(&proposal->content).text,
                            "change", change, "approvals", (json_int_t)proposal->approvals.n,
                            "expires_at_ms", (json_int_t)proposal->expires_at_ms));
    }
    return list;
}

static enum apm_err add_lists(const struct target *target, json_t *plan,
                              struct command_error *error)
{
    struct board *board = nullptr;
    json_t *capabilities = json_array(), *candidates = nullptr;
    enum apm_err err = board_read(target, &board, error);

    (void)json_object_set_new(plan, "capabilities", capabilities);
    for (uint32_t i = 0; err == APM_OK && i < board->n_spaces; i++)
        err = add_capabilities(target, board->spaces[i], capabilities, error);
    if (err == APM_OK)
        err = validator_rows_read_candidates(target, &candidates, error);
    if (err == APM_OK) {
        (void)json_object_set_new(plan, "proposals", list_proposals(board));
        (void)json_object_set_new(plan, "candidates", candidates);
    }
    board_destroy(&board);
    return err;
}

/* ---- the plan, for people ---- */

constexpr unsigned DIGITS_SHOWN = 12;

/* One list of the plan, as a table: three members of each row, and its end. */
struct listing {
    const char *member, *title;
    const char *headers[4];
    const char *fields[3], *end;
    size_t digest; /* the column with a hash or a key, of which the beginning is enough */
};

static void print_list(const json_t *plan, const struct listing *listing)
{
    const json_t *rows = json_object_get(plan, listing->member);
    struct table table;

    if (json_array_size(rows) == 0)
        return;
    (void)printf("\n%s\n", listing->title);
    table_init(&table, listing->headers, N_ELEMENTS(listing->headers));
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        char cells[3][SCALAR_BYTES], end[LEASE_TIME_BYTES];
        for (size_t k = 0; k < N_ELEMENTS(cells); k++)
            scalar_text(json_object_get(row, listing->fields[k]), cells[k]);
        cells[listing->digest][DIGITS_SHOWN] = 0;
        lease_time_text(json_u64(row, listing->end), end);
        table_add(&table, (const char *[]){cells[0], cells[1], cells[2], end});
    }
    table_print(&table);
}

static const struct listing capabilities = {
    "capabilities",
    "These capabilities were made while block time was ahead, and keep their ends.\n"
    "Revoke those that last too long, and grant them again: apm2 capability revoke ID",
    {"NAMESPACE", "CAPABILITY", "GRANTEE", "EXPIRES"},
    {"namespace", "id", "subject"},
    "expires_ms",
    2};

static const struct listing proposals = {
    "proposals",
    "These proposals keep their ends, unless T0 voids them. The cluster\n"
    "takes a proposal in the last 30 days before its end.",
    {"PROPOSAL", "CHANGE", "APPROVALS", "EXPIRES"},
    {"id", "change", "approvals"},
    "expires_at_ms",
    0};

static const struct listing candidates = {
    "candidates",
    "These candidates can join until their ends. To take one back:\n"
    "apm2 consensus remove-validator --id ID",
    {"CANDIDATE", "ADDRESS", "KEY", "EXPIRES"},
    {"id", "address", "public_key"},
    "expires_at_ms",
    2};

static void print_effect(const json_t *plan)
{
    char block[LEASE_TIME_BYTES], clocks[LEASE_TIME_BYTES];

    lease_time_text(json_u64(plan, "block_ms"), block);
    lease_time_text(json_u64(plan, "clocks_ms"), clocks);
    print_field("block time", "%s", block);
    print_field("clocks", "%s", clocks);
    print_field("leases", "%llu", (unsigned long long)json_u64(plan, "leases"));
    print_field("waiters", "%llu", (unsigned long long)json_u64(plan, "waiters"));
    (void)printf("\nOnce this is approved, block time goes back by %s to the validators'\n"
                 "clocks, so make sure that they are right. A lease that was granted or renewed\n"
                 "meanwhile then lasts its whole TTL plus %u s. Other leases and all tokens stay\n"
                 "as they are, waiters keep their order, and what has ended stays ended.\n",
                 duration_roughly(json_u64(plan, "ahead_ms")).text, TIME_BEHIND_MAX_MS / 1000);
}

static void print_plan(const json_t *plan)
{
    if (!is_ahead(plan)) {
        (void)printf("block time is not ahead of the validators' clocks: nothing to propose\n");
        print_list(plan, &capabilities);
        return;
    }
    print_effect(plan);
    print_list(plan, &capabilities);
    print_list(plan, &proposals);
    print_list(plan, &candidates);
    (void)printf("\n");
    (void)fflush(stdout);
}

int rewind_propose(const struct invocation *invocation)
{
    struct command_error error = {0};
    json_t *plan = nullptr;
    enum apm_err err = ask_when_loaded(&invocation->target, "block_time", &plan, &error);
    bool proposes = is_ahead(plan) && !has_option(invocation, OPTION_dry_run);

    if (err == APM_OK)
        err = add_lists(&invocation->target, plan, &error);
    if (err == APM_OK && !say_is_json(invocation))
        print_plan(plan);
    else if (err == APM_OK && !proposes)
        output_json(plan);
    json_decref(plan);
    if (err != APM_OK)
        return say_error(invocation, &error);
    return proposes ? decide_parameter(invocation, PARAMETER_REWIND) : 0;
}
