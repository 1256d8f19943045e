#include "services/consensus/authority/capability/hand_over.h"

#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/lookup/capability.h"
#include "services/consensus/authority/capability/capability_tree.h"
#include "services/consensus/authority/lookup/member.h"

/* An ended capability still lets its owner renew its leases until it is marked. In a joint
 * namespace nobody but that owner may move it, because any member can impose a rotation. */
static bool moves_along(const struct authority *authority, const struct handover *handover,
                        const struct capability *capability)
{
    if (capability_is_login(capability))
        return false;
    if (handover->actor == handover->from)
        return true;
    return capability->has_ended
               ? !member_space_is_joint(authority, capability->space)
               : capability_owns_from(authority, handover->actor, capability->parent);
}

uint64_t capability_hand_over(struct authority *authority, const struct handover *handover)
{
    uint64_t spaces = 0;

    for (uint32_t space = 0; space < authority->n_spaces; space++) {
        uint32_t next, slot = actor_first(authority, handover->from, space);
        for (; slot != SLOT_NONE; slot = next) {
            const struct capability *capability = &authority->capabilities[slot];
            next = capability->next_of_subject;
            if (!moves_along(authority, handover, capability))
                continue;
            if (!capability->has_ended)
                spaces |= UINT64_C(1) << space;
            if (handover->to != SLOT_NONE)
                capability_give(authority, slot, handover->to);
        }
    }
    return spaces;
}
