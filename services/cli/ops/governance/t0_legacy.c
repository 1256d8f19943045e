#include "services/cli/ops/governance/t0_legacy.h"

#include "common/platform/governance/change.h"
#include "common/platform/json/json_field.h"
#include "common/pure/base/hash.h"
#include "services/cli/ops/governance/board_client.h"
#include "services/cli/ops/governance/validator_rows.h"

/* A change of the T0 keys names the set that it replaces, so it needs no other binding. */
bool t0_legacy_has(const struct proposal *proposal)
{
    return proposal->event.type != EVENT_RootSetChanged && !proposal->is_t0_replaced &&
           !proposal_is_bound(proposal);
}

static void warn_of_one(const struct board *board, const struct proposal *proposal)
{
    const struct hash_text id = hash_to_text(&proposal->content);
    char change[CHANGE_TEXT_BYTES];

    change_text(proposal, change);
    tell_warning("%.12s %s: %s", id.text,
                 board->voids == nullptr || t0_legacy_has(proposal)
                     ? "STAYS VALID"
                     : "is bound, and loses T0's signatures",
                 change);
}

static void warn_of_proposals(const struct target *target)
{
    struct command_error ignored = {0};
    struct board *board = nullptr;
    const bool is_read = board_read(target, &board, &ignored) == APM_OK;

    tell_warning("warning: proposals that are not bound to the T0 keys, such as those made before "
                 "rules 6, stay valid until they expire.\n"
                 "The signatures of keys that remain then count towards the new threshold, also "
                 "in files that no node knows.\nTo void such a proposal first:\n"
                 "    apm2 governance withdraw ID|FILE --approve-with PEM...");
    for (uint32_t i = 0, n_named = 0; is_read && i < board->n; i++) {
        const struct notice *notice = &board->list[i];
        const enum proposal_state state = board_state(board, notice);
        /* Whoever has a copy of a withdrawn one can still submit it. */
        if ((state != PROPOSAL_OPEN && state != PROPOSAL_APPROVED && state != PROPOSAL_WITHDRAWN) ||
            electors_now_ms(&board->electors) >= notice->proposal->expires_at_ms ||
            notice->proposal->event.type == EVENT_RootSetChanged ||
            proposal_rules(notice->proposal) > 0)
            continue;
        if (n_named++ == 0)
            tell_warning("the nodes know these proposals:");
        warn_of_one(board, notice->proposal);
    }
    board_destroy(&board);
}

/* Their approval stays good, and may have been a thief's. */
static void warn_of_candidates(const struct target *target)
{
    struct command_error ignored = {0};
    json_t *rows = nullptr;

    if (validator_rows_read_candidates(target, &rows, &ignored) != APM_OK)
        return;
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const char *id = json_text(json_array_get(rows, i), "id");
        if (card_id_is_valid(id))
            tell_warning(
                "%s",
                advice("warning: the old T0 keys approved %s, which can still join after they "
                       "are replaced. If it shall not:\n"
                       "    apm2 consensus remove-validator --id %s",
                       id, id)
                    .text);
    }
    json_decref(rows);
}

void t0_legacy_warn(const struct target *target)
{
    warn_of_candidates(target);
    warn_of_proposals(target);
}
