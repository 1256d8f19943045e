#include "services/consensus/authority/submission/permit.h"

#include "common/pure/governance/rules.h"
#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/lookup/read_right.h"
#include "services/consensus/authority/apply/admit.h"
#include "services/consensus/authority/apply/key_name.h"
#include "services/consensus/authority/apply/object_write.h"
#include "services/consensus/authority/governance/proposal_void.h"
#include "services/consensus/authority/governance/root_acts.h"
#include "services/consensus/authority/apply/step_admit.h"
#include "services/consensus/authority/apply/step_take.h"
#include "services/consensus/authority/apply/step_vote.h"
#include "services/consensus/authority/type/type.h"
#include "services/consensus/authority/type/type_owner.h"
#include "services/consensus/authority/governance/validator.h"
#include "services/consensus/authority/governance/validator_plan.h"

struct judgement {
    enum outcome code;
    bool needs_capability;
    bool has_content; /* a value, a payload, a definition or a card */
};

static enum outcome right_if(bool has_right)
{
    return has_right ? OUTCOME_APPLIED : OUTCOME_NO_RIGHT;
}

static enum outcome judge_approver(const struct act *act, const struct type *type)
{
    const struct voter voter = voter_of(act, type->newest);

    /* The first block of the new rules will hand it the seat of its former key. */
    if (voter.index == DEFINITION_UNKNOWN && voter.own != 0 &&
        authority_next_rules(act->authority) >= RULES_LASTING_SEATS)
        return OUTCOME_APPLIED;
    return voter_judge(act, type, voter);
}

static enum outcome judge_step(const struct act *act, const struct wire_event *event)
{
    UNCLEARED struct admit_step step;
    const struct step_verdict found = step_find(act->authority, act->space, event, &step);

    /* The signer's own registration of the type may still be on its way. */
    if (found.fault.code != OUTCOME_APPLIED)
        return !found.is_final && type_owner_may_register(act, step.envelope.resource)
                   ? OUTCOME_APPLIED
                   : found.fault.code;
    if (step.envelope.vote == STEP_VOTE_CANCEL &&
        type_owner_may_register(act, type_prefix(step.type)) &&
        type_owner_may_govern(act, step.type))
        return OUTCOME_APPLIED;
    if (definition_step(step.type->newest->definition, step.number).needs_approval)
        return judge_approver(act, step.type);
    return right_if(step_is_allowed(act, &step));
}

static enum outcome judge_consent(const struct act *act)
{
    const struct type *type =
        type_find(act->authority, act->space, act->payload->SchemaApproved.resource);

    return type != nullptr ? judge_approver(act, type) : OUTCOME_SCHEMA_CHANGED;
}

static enum outcome judge_candidate(const struct act *act)
{
    const struct validator_change change = validator_change_of(act, EVENT_ValidatorAdded);

    return validators_check_approval(act->authority, &change);
}

static struct judgement judge(struct act act, struct span bytes)
{
    UNCLEARED struct admit_event event;
    enum outcome form = admit_event(act.authority, bytes, &event).code;

    act.payload = &event.payload;
    if (event.is_step)
        return (struct judgement){judge_step(&act, &event.record), true, true};
    if (form != OUTCOME_APPLIED)
        return (struct judgement){OUTCOME_APPLIED, false, false};
    if (event_has_edits(event.type)) /* one that names no object needs the right too */
        return (struct judgement){
            right_if(admit_may_act(&act, &event) && object_write_is_allowed(&act)), true, true};
    if (event.type == EVENT_ObservationsAnchored) /* validators do not submit it as clients */
        return (struct judgement){OUTCOME_NO_RIGHT, false, true};
    if (event.type == EVENT_SchemaApproved)
        return (struct judgement){judge_consent(&act), false, false};
    if (event.type == EVENT_KeyNamed)
        return (struct judgement){key_name_judge(&act), false, false};
    if (event.type == EVENT_ValidatorAdded)
        return (struct judgement){judge_candidate(&act), false, true};
    return (struct judgement){right_if(admit_may_act(&act, &event)), admit_needs_right(&event),
                              event_right(event.type) == EVENT_SchemaRegistered};
}

static bool opens_with_approval(const struct authority *authority, const struct bundle_view *bundle)
{
    return root_acts_open(authority, bundle) || bundle_first_type(bundle) == EVENT_ProposalVoided;
}

/* T0's approval in the first event is the right to all events of the bundle. */
static void permit_approved(struct act act, struct permit *ret_permit)
{
    const struct bundle_view *bundle = act.whole_bundle;
    UNCLEARED struct admit_event event;
    struct span bytes;

    if (!blobs_next(&bundle->events, &(size_t){0}, &bytes) ||
        admit_event(act.authority, bytes, &event).code != OUTCOME_APPLIED)
        return;
    act.payload = &event.payload;
    const enum outcome outcome =
        event.type == EVENT_ProposalVoided ? proposal_void_judge(&act) : root_acts_judge(&act);
    if (outcome == OUTCOME_APPLIED)
        return;
    ret_permit->verdict = PERMIT_NONE;
    ret_permit->position = 0;
    memset(ret_permit->codes, OUTCOME_NOT_APPROVED, bundle->events.n);
    ret_permit->codes[0] = (uint8_t)outcome;
}

/* These outcomes tell nothing about the namespace. */
static bool is_about_t0(enum outcome code)
{
    return code == OUTCOME_PROPOSAL_VOID || code == OUTCOME_ROOT_SET_REPLACED;
}

void authority_permit(const struct authority *authority, const struct bundle_view *bundle,
                      uint64_t time_ms, struct permit *ret_permit)
{
    /* The checks of rights change nothing. */
    const struct act act = {.authority = (struct authority *)(uintptr_t)authority,
                            .actor = actor_find(authority, &bundle->body.actor),
                            .space = authority_space(authority, bundle->body.space),
                            .space_name = bundle->body.space,
                            .time_ms = time_ms,
                            .whole_bundle = bundle};
    bool has_right = false, denies_content = false;
    struct read_scope scope = {.extent = EXTENT_NOTHING};
    uint32_t n_denied = 0;
    struct span bytes;
    size_t cursor = 0;

    ret_permit->verdict = PERMIT_ORDER;
    if (act.space != SLOT_NONE && opens_with_approval(authority, bundle)) {
        permit_approved(act, ret_permit);
        return;
    }
    if (act.actor == SLOT_NONE || act.space == SLOT_NONE)
        return;
    for (uint32_t i = 0; blobs_next(&bundle->events, &cursor, &bytes); i++) {
        const struct judgement found = judge(act, bytes);
        ret_permit->codes[i] = OUTCOME_APPLIED;
        if (found.code == OUTCOME_APPLIED) {
            has_right |= found.needs_capability;
            continue;
        }
        if (n_denied++ == 0)
            scope = read_scope_at(authority, act.actor, act.space, time_ms);
        const bool may_read =
            read_right_allows(&scope, &(struct read_item){SUBJECT_REFUSAL, .event = bytes});
        if (n_denied == 1 || (found.has_content && !denies_content))
            ret_permit->position = i;
        denies_content |= found.has_content;
        ret_permit->codes[i] =
            (uint8_t)(may_read || is_about_t0(found.code) ? found.code : OUTCOME_NO_RIGHT);
    }
    if (n_denied == bundle->events.n)
        ret_permit->verdict = PERMIT_NONE;
    else if (denies_content || (n_denied > 0 && !has_right))
        ret_permit->verdict = PERMIT_SOME;
}
