#include "services/consensus/authority/type/type_owner.h"

#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/lookup/capability.h"
#include "services/consensus/authority/lookup/member.h"

bool type_owner_may_register(const struct act *act, struct span name)
{
    const struct capability_need need = {.actor = act->actor,
                                         .space = act->space,
                                         .type = EVENT_SchemaRegistered,
                                         .resource = name,
                                         .time_ms = act->time_ms};

    return capability_allows(act->authority, &need);
}

bool type_owner_may_govern(const struct act *act, const struct type *type)
{
    const struct type_origin *origin = &type->newest->origin;
    const struct capability *all = act->authority->capabilities;

    if (!member_space_is_joint(act->authority, act->space) || act_is_of_t0(act))
        return true;
    if (joint_name_is_set(&origin->member))
        return member_includes(act, act->actor, &origin->member);
    /* A version from before the hand-over names only the root's child that it counts for. */
    for (uint32_t at = actor_first(act->authority, act->actor, act->space); at != SLOT_NONE;
         at = all[at].next_of_subject)
        if (capability_is_live(act->authority, at, act->time_ms) &&
            all[all[at].branch].number == origin->branch)
            return true;
    return false;
}
