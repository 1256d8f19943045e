#include "services/consensus/authority/governance/proposal_void.h"

#include "services/consensus/authority/governance/validator_plan.h"
#include "services/consensus/authority/governance/voids.h"

enum outcome proposal_void_judge(const struct act *act)
{
    const struct validator_change change = validator_change_of(act, EVENT_ProposalVoided);
    const enum outcome outcome = validators_check_approval(act->authority, &change);

    if (outcome != OUTCOME_APPLIED)
        return outcome;
    if (voids_have(act->authority, &act->payload->ProposalVoided.proposal, act->time_ms))
        return OUTCOME_VOID_REPEATED;
    return voids_have_room(act->authority, act->time_ms) ? OUTCOME_APPLIED : OUTCOME_STATE_FULL;
}

enum outcome proposal_void(const struct act *act)
{
    const enum outcome outcome = proposal_void_judge(act);

    if (outcome == OUTCOME_APPLIED)
        voids_add(act->authority, &act->payload->ProposalVoided.proposal, act->time_ms);
    return outcome;
}
