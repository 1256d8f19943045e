#include "services/consensus/authority/apply/capability_revoke.h"

#include "services/consensus/authority/lookup/capability.h"
#include "services/consensus/authority/capability/capability_tree.h"
#include "services/consensus/authority/capability/lease_share.h"
#include "services/consensus/authority/lookup/member.h"

/* An ended capability whose leases go on, so that they can still be released. Without them the
 * outcome stays. */
static enum outcome look_up_ended(const struct act *act, struct span id, enum outcome outcome,
                                  uint32_t *ret_slot)
{
    uint32_t slot = capability_find(act->authority, act->space, id);
    if (slot == SLOT_NONE)
        return outcome;

    const struct capability *capability = &act->authority->capabilities[slot];
    if (capability->n_leases == 0 || capability->are_leases_over)
        return outcome;
    *ret_slot = slot;
    return OUTCOME_APPLIED;
}

enum outcome capability_revoke(const struct act *act)
{
    const struct payload_CapabilityRevoked *asked = &act->payload->CapabilityRevoked;
    bool releases = asked->release_leases != 0;
    uint32_t slot;
    enum outcome outcome = capability_look_up(act, asked->capability_id, &slot);
    if (outcome != OUTCOME_APPLIED && releases)
        outcome = look_up_ended(act, asked->capability_id, outcome, &slot);
    if (outcome != OUTCOME_APPLIED)
        return outcome;
    if (!capability_owns_from(act->authority, act->actor, slot) && !member_may_revoke(act, slot))
        return OUTCOME_CAPABILITY_NOT_OWNER;
    /* A root comes with genesis. If it could be revoked, one mistake of its owner would leave a
     * namespace in which nobody can ever act again. */
    if (act->authority->capabilities[slot].parent == SLOT_NONE)
        return OUTCOME_NO_RIGHT;
    if (act->authority->capabilities[slot].state == CAPABILITY_LIVE)
        capability_end(act->authority, slot, CAPABILITY_ENDED_REVOKED);
    if (releases)
        share_release(act->authority, slot, &act->authority->actors[act->actor].key);
    return OUTCOME_APPLIED;
}
