#include "common/platform/governance/board.h"

#include "common/platform/governance/change.h"
#include "common/platform/os/log.h"
#include "common/pure/event/outcome.h"

void board_destroy(struct board **board)
{
    for (uint32_t i = 0; *board != nullptr && i < (*board)->n; i++)
        proposal_destroy(&(*board)->list[i].proposal);
    if (*board != nullptr) {
        json_decref((*board)->withdrawals);
        json_decref((*board)->voids);
    }
    free(*board);
    *board = nullptr;
}

struct notice *board_notice(struct board *board, const struct hash *content)
{
    for (uint32_t i = 0; i < board->n; i++)
        if (hash_eq(&board->list[i].proposal->content, content))
            return &board->list[i];
    return nullptr;
}

bool board_has_space(const struct board *board, struct span name)
{
    for (uint32_t i = 0; i < board->n_spaces; i++)
        if (span_eq(log_text(board->spaces[i]), name))
            return true;
    return false;
}

uint64_t board_root_changes(const struct board *board, struct span name)
{
    for (uint32_t i = 0; i < board->n_spaces; i++)
        if (span_eq(log_text(board->spaces[i]), name))
            return board->n_root_changes[i];
    return 0;
}

bool board_has_candidate(const struct board *board, const struct hash *instance)
{
    for (uint32_t i = 0; i < board->n_candidates; i++)
        if (hash_eq(&board->candidates[i], instance))
            return true;
    return false;
}

bool board_has_validator(const struct board *board, const struct hash *instance)
{
    for (uint32_t i = 0; i < board->electors.n_validators; i++)
        if (hash_eq(&board->instances[i], instance))
            return true;
    return false;
}

bool board_is_over(const struct board *board, const struct proposal *proposal)
{
    return change_kind_of(proposal)->is_over(board, proposal);
}

bool board_is_joining(const struct board *board, const struct proposal *proposal)
{
    struct card card;

    return change_kind_of(proposal)->validator == CHANGE_VALIDATOR_ADDED &&
           proposal_card(proposal, &card) == APM_OK && board_has_candidate(board, &card.instance);
}

static bool is_pending(const struct board *board, const struct proposal *proposal)
{
    return !board_is_over(board, proposal) && !board_is_joining(board, proposal) &&
           electors_now_ms(&board->electors) < proposal->expires_at_ms;
}

uint8_t board_void_cause(const struct board *board, const struct proposal *proposal)
{
    if (!is_pending(board, proposal))
        return OUTCOME_APPLIED;
    if (void_list_has(board->voids, &proposal->content))
        return OUTCOME_PROPOSAL_VOID;
    return proposal_support(proposal).validators_needed == 0 &&
                   void_list_has_binding(board->voids, proposal->expires_at_ms)
               ? OUTCOME_ROOT_SET_REPLACED
               : OUTCOME_APPLIED;
}

void board_judge(const struct board *board, struct proposal *proposal)
{
    proposal->void_cause = board_void_cause(board, proposal);
    proposal->is_t0_replaced =
        is_pending(board, proposal) && void_list_has_binding(board->voids, proposal->expires_at_ms);
}

enum proposal_state board_state(const struct board *board, const struct notice *notice)
{
    const struct proposal *proposal = notice->proposal;
    struct support support = proposal_support(proposal);

    if (board_is_over(board, proposal))
        return PROPOSAL_OVER;
    if (board_is_joining(board, proposal))
        return PROPOSAL_JOINING;
    if (proposal->void_cause != OUTCOME_APPLIED)
        return PROPOSAL_VOID;
    if (notice->is_withdrawn)
        return PROPOSAL_WITHDRAWN;
    if (electors_now_ms(&board->electors) >= proposal->expires_at_ms)
        return PROPOSAL_EXPIRED;
    if (!support_suffices(&support))
        return PROPOSAL_OPEN;
    return notice->refusal != OUTCOME_APPLIED ? PROPOSAL_VOID : PROPOSAL_APPROVED;
}

const char *proposal_state_text(const struct board *board, const struct notice *notice)
{
    static const char *const texts[] = {
        [PROPOSAL_OPEN] = "open",           [PROPOSAL_APPROVED] = "approved",
        [PROPOSAL_JOINING] = "joining",     [PROPOSAL_OVER] = "over",
        [PROPOSAL_WITHDRAWN] = "withdrawn", [PROPOSAL_EXPIRED] = "expired",
        [PROPOSAL_VOID] = "void",
    };

    return texts[board_state(board, notice)];
}

const struct notice *board_that_brings(const struct board *board, const struct card *card)
{
    struct card brought;

    for (uint32_t i = 0; i < board->n; i++) {
        enum proposal_state state = board_state(board, &board->list[i]);
        if ((state == PROPOSAL_OPEN || state == PROPOSAL_APPROVED) &&
            proposal_card(board->list[i].proposal, &brought) == APM_OK &&
            hash_eq(&brought.instance, &card->instance))
            return &board->list[i];
    }
    return nullptr;
}

/* All but the time at which it expires and who has approved it. */
static json_t *change_json(const struct proposal *proposal)
{
    json_t *payload = proposal_payload(proposal);

    (void)json_object_del(payload, "expires_at_ms");
    (void)json_object_del(payload, "approvals");
    return payload;
}

static bool removes(const struct proposal *proposal, const char *id)
{
    return change_kind_of(proposal)->validator == CHANGE_VALIDATOR_REMOVED &&
           span_eq(proposal->payload.ValidatorRemoved.id, log_text(id));
}

/* Whoever approves for a day does not mean a month. */
static bool is_open_for(const struct notice *notice, const struct proposal *wanted)
{
    uint64_t now_ms = electors_now_ms(&wanted->electors), life_ms = wanted->expires_at_ms - now_ms;
    uint64_t end_ms = notice->proposal->expires_at_ms;

    return !notice->is_withdrawn && end_ms >= now_ms + life_ms / 2 &&
           end_ms <= now_ms + life_ms * 2 && end_ms <= now_ms + APPROVAL_LIFE_MAX_MS &&
           !removes(wanted, notice->author);
}

static bool can_stand_for(const struct board *board, const struct proposal *other,
                          const struct proposal *wanted)
{
    return other->event.type == wanted->event.type && other->void_cause == OUTCOME_APPLIED &&
           !other->is_t0_replaced &&
           (board->voids == nullptr || proposal_is_bound(other) || !proposal_is_bound(wanted));
}

struct proposal *board_find_alike(const struct board *board, const struct proposal *proposal)
{
    json_t *wanted = change_json(proposal);
    struct proposal *found = nullptr;

    for (uint32_t i = 0; i < board->n; i++) {
        struct proposal *other = board->list[i].proposal;
        if (!can_stand_for(board, other, proposal) || !is_open_for(&board->list[i], proposal))
            continue;
        json_t *change = change_json(other);
        found = json_equal(change, wanted) ? other : found;
        json_decref(change);
    }
    json_decref(wanted);
    return found;
}
