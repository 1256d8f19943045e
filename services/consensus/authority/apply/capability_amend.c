#include "services/consensus/authority/apply/capability_amend.h"

#include "common/pure/event/cost.h"
#include "services/consensus/authority/capability/capability_tree.h"
#include "services/consensus/authority/capability/narrowing.h"
#include "services/consensus/authority/lookup/capability.h"
#include "services/consensus/authority/lookup/member.h"

/* An amendment needs what a revocation and a new grant would need together, and the right to revoke
 * has been checked. Of the signer's ancestors, the highest has the most rights. T0 amends only its
 * own grants. */
static enum outcome judge_signer(const struct act *act, const struct capability *capability)
{
    const struct capability *all = act->authority->capabilities, *highest = nullptr;

    for (uint32_t at = capability->parent; at != SLOT_NONE; at = all[at].parent)
        if (all[at].subject == act->actor)
            highest = &all[at];
    if (highest == nullptr || (act_is_of_t0(act) && capability->depth != 1))
        return OUTCOME_CAPABILITY_NOT_OWNER;
    if (!capability_allows_type(highest, EVENT_CapabilityGranted) &&
        !capability_allows_type(highest, EVENT_CapabilityDelegated))
        return OUTCOME_NO_RIGHT;
    return capability_is_login(capability) ? OUTCOME_CAPABILITY_IS_LOGIN : OUTCOME_APPLIED;
}

/* A member must not be able to block T0's amendment by adding descendants after the plan was made.
 * So if T0 has paid for too few, they all end instead. */
static enum outcome change(const struct act *act, uint32_t slot,
                           const struct capability_terms *amended, bool narrows)
{
    struct authority *authority = act->authority;
    const bool is_unpaid = narrows && authority->capabilities[slot].n_below >
                                          act->payload->CapabilityAmended.descendants_max;

    if (is_unpaid && !act_is_of_t0(act))
        return OUTCOME_CAPABILITY_TOO_MANY;
    capability_set_terms(authority, slot, amended);
    if (is_unpaid)
        capability_end_children(authority, slot, BLOCK_EXPIRIES_MAX);
    else if (narrows)
        narrowing_of_descendants(authority, slot);
    return OUTCOME_APPLIED;
}

enum outcome capability_amend(const struct act *act)
{
    const struct authority *authority = act->authority;
    const struct payload_CapabilityAmended *asked = &act->payload->CapabilityAmended;
    uint32_t slot;
    enum outcome outcome = capability_look_up(act, asked->capability_id, &slot);
    if (outcome == OUTCOME_APPLIED)
        outcome = judge_signer(act, &authority->capabilities[slot]);
    if (outcome != OUTCOME_APPLIED)
        return outcome;

    const struct capability_terms before = capability_terms_of(authority, slot);
    const struct capability_terms parent =
        capability_terms_of(authority, authority->capabilities[slot].parent);
    struct capability_terms amended = before;
    if (!capability_terms_amend(&amended, asked, &parent, act->time_ms))
        return OUTCOME_BAD_PAYLOAD;
    if (!capability_terms_cover(&parent, &amended))
        return OUTCOME_CAPABILITY_NOT_SUBSET;
    if (amended.expires_at_ms != 0 && amended.expires_at_ms <= act->time_ms)
        return OUTCOME_CAPABILITY_EXPIRED;
    return change(act, slot, &amended, !capability_terms_cover(&amended, &before));
}
