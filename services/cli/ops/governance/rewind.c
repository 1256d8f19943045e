#include "services/cli/ops/governance/rewind.h"

#include "common/platform/governance/change.h"
#include "common/platform/json/json_field.h"
#include "common/pure/base/hash.h"
#include "common/pure/health/verdict.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/governance/board_client.h"
#include "services/cli/ops/governance/validator_rows.h"

bool rewind_is_needed(const json_t *plan)
{
    return json_u64(plan, "ahead_ms") >= BLOCK_TIME_AHEAD_MS;
}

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

enum apm_err rewind_plan(const struct target *target, json_t **ret_plan,
                         struct command_error *ret_error)
{
    json_t *plan = nullptr;
    enum apm_err err = ask_when_loaded(target, "block_time", &plan, ret_error);

    if (err == APM_OK)
        err = add_lists(target, plan, ret_error);
    if (err == APM_OK)
        *ret_plan = plan;
    else
        json_decref(plan);
    return err;
}
