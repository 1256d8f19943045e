#include "services/consensus/authority/member.h"

#include "common/pure/governance/rules.h"
#include "services/consensus/authority/actor.h"
#include "services/consensus/authority/capability.h"
#include "services/consensus/authority/lease.h"
#include "services/consensus/authority/login.h"
#include "services/consensus/authority/payer.h"
#include "services/consensus/authority/share.h"
#include "services/consensus/authority/root_acts.h"
#include "services/consensus/authority/type.h"
#include "services/consensus/authority/undo_log.h"

static const struct joint_name nobody = {""};

bool member_space_is_joint(const struct authority *authority, uint32_t space)
{
    return (authority->spaces_of_t0 >> space & 1) != 0 &&
           authority_next_rules(authority) >= RULES_JOINT;
}

void member_index_spaces(struct authority *authority)
{
    const struct capability *all = authority->capabilities;
    uint64_t of_t0 = 0, of_keys = 0;

    for (uint32_t at = authority->first_root; at != SLOT_NONE; at = all[at].next_sibling)
        *(key_eq(&all[at].subject_key, &joint_root_key) ? &of_t0 : &of_keys) |= UINT64_C(1)
                                                                                << all[at].space;
    if (authority->spaces_of_t0 != (of_t0 & ~of_keys))
        undo_note_new_members(authority);
    authority->spaces_of_t0 = of_t0 & ~of_keys;
}

struct joint_name member_of_capability(const struct authority *authority, uint32_t slot)
{
    const struct capability *all = authority->capabilities;
    const uint32_t branch = all[slot].branch;

    /* An ended capability may outlast its branch, whose slot is then free or holds a newer one. */
    if (!member_space_is_joint(authority, all[slot].space) ||
        !table_is_used(&authority->capability_table, branch) ||
        all[branch].number > all[slot].number)
        return nobody;
    return all[branch].member;
}

struct joint_name member_of_lease(const struct authority *authority, const struct lease *lease)
{
    uint32_t payer = lease->payer;

    if (!member_space_is_joint(authority, lease->space))
        return nobody;
    if (share_find_released(authority, payer) != SLOT_NONE)
        payer = payer_heir(authority, lease, authority->time_ms);
    return payer != SLOT_NONE ? member_of_capability(authority, payer) : nobody;
}

/* The member of one of the actor's live capabilities, other than `except`. */
static struct joint_name find_member(const struct authority *authority, uint32_t actor,
                                     uint32_t space, const struct joint_name *except)
{
    const struct capability *all = authority->capabilities;
    uint32_t at = actor != SLOT_NONE ? actor_first(authority, actor, space) : SLOT_NONE;

    for (; at != SLOT_NONE; at = all[at].next_of_subject) {
        const struct joint_name *name = &all[all[at].branch].member;
        if (capability_is_live(authority, at, authority->time_ms) && joint_name_is_set(name) &&
            !joint_name_eq(name, except))
            return *name;
    }
    return nobody;
}

static bool is_of_another(const struct authority *authority, uint32_t actor, uint32_t space,
                          const struct joint_name *member)
{
    const struct joint_name other = find_member(authority, actor, space, member);

    return joint_name_is_set(&other);
}

struct joint_name member_of_actor(const struct authority *authority, uint32_t actor, uint32_t space)
{
    if (!member_space_is_joint(authority, space))
        return nobody;
    const struct joint_name member = find_member(authority, actor, space, &nobody);
    return is_of_another(authority, actor, space, &member) ? nobody : member;
}

static bool belongs_to(const struct act *act, uint32_t actor, const struct joint_name *member)
{
    const struct joint_name own = member_of_actor(act->authority, actor, act->space);

    return joint_name_is_set(member) && joint_name_eq(&own, member);
}

/* May the key hold a capability of this member? T0's grants outside all members suit any key. */
static enum outcome judge_subject(const struct act *act, const struct key *key,
                                  const struct joint_name *member)
{
    if (key_eq(key, &joint_root_key))
        return OUTCOME_KEY_NO_CONSENT;
    if (joint_name_is_set(member) &&
        is_of_another(act->authority, actor_find(act->authority, key), act->space, member))
        return OUTCOME_KEY_OF_OTHER_MEMBER;
    return OUTCOME_APPLIED;
}

static enum outcome judge_delegation(const struct act *act, const struct capability_plan *plan)
{
    const struct joint_name member = member_of_capability(act->authority, plan->parent);
    const struct joint_name reserved_for = joint_name_in_id(plan->id, JOINT_ID_OF_MEMBER);

    if (!joint_name_is_set(&member))
        return OUTCOME_NOT_A_MEMBER;
    if (plan->id.data[0] == JOINT_ID_MARK && plan->identity.size == 0 &&
        !joint_name_eq(&reserved_for, &member))
        return OUTCOME_CAPABILITY_ID_RESERVED;
    const enum outcome outcome = judge_subject(act, &plan->subject, &member);
    if (outcome != OUTCOME_APPLIED)
        return outcome;
    const bool consents = joint_name_eq(&plan->consents_to, &member);
    return consents || belongs_to(act, actor_find(act->authority, &plan->subject), &member)
               ? OUTCOME_APPLIED
               : OUTCOME_KEY_NO_CONSENT;
}

enum outcome member_judge_grant(const struct act *act, struct capability_plan *plan)
{
    if (!member_space_is_joint(act->authority, act->space))
        return OUTCOME_APPLIED;
    if (act->authority->capabilities[plan->parent].depth > 0)
        return judge_delegation(act, plan);
    plan->member = joint_name_in_id(plan->id, JOINT_ID_OF_ROOT);
    return judge_subject(act, &plan->subject, &plan->member);
}

bool member_may_revoke(const struct act *act, uint32_t slot)
{
    const struct authority *authority = act->authority;
    const struct capability *all = authority->capabilities;
    const struct capability_need need = {.type = EVENT_CapabilityRevoked, .time_ms = act->time_ms};

    /* Only children of a root carry a name themselves. */
    if (!member_space_is_joint(authority, act->space) || !joint_name_is_set(&all[slot].member))
        return false;
    for (uint32_t at = actor_first(authority, act->actor, act->space); at != SLOT_NONE;
         at = all[at].next_of_subject)
        if (joint_name_eq(&all[at].member, &all[slot].member) &&
            capability_covers(authority, at, &need))
            return true;
    return false;
}

bool member_may_step_on(const struct act *act, const struct lease *lease)
{
    if (!member_space_is_joint(act->authority, act->space) || lease_may_release(act, lease))
        return true;
    const struct joint_name member = member_of_lease(act->authority, lease);
    return belongs_to(act, act->actor, &member);
}

bool member_may_govern(const struct act *act, const struct type *type)
{
    const struct type_origin *origin = &type->newest->origin;
    const struct capability *all = act->authority->capabilities;

    if (!member_space_is_joint(act->authority, act->space) || act_is_of_t0(act))
        return true;
    if (joint_name_is_set(&origin->member))
        return belongs_to(act, act->actor, &origin->member);
    /* A version from before the hand-over names only the root's child that it counts for. */
    for (uint32_t at = actor_first(act->authority, act->actor, act->space); at != SLOT_NONE;
         at = all[at].next_of_subject)
        if (capability_is_live(act->authority, at, act->time_ms) &&
            all[all[at].branch].number == origin->branch)
            return true;
    return false;
}

static enum outcome find_new_holder(const struct act *act, const struct joint_name *member,
                                    uint32_t *ret_holder)
{
    const struct key *key = &act->payload->MemberAssigned.subject;
    const enum outcome outcome = judge_subject(act, key, member);

    if (outcome != OUTCOME_APPLIED)
        return outcome;
    const uint32_t holder = actor_add(act->authority, key);
    if (holder == SLOT_NONE)
        return OUTCOME_STATE_FULL;
    if (actor_is_rotated(act->authority, holder))
        return OUTCOME_KEY_ROTATED_AWAY;
    *ret_holder = holder;
    return OUTCOME_APPLIED;
}

enum outcome namespace_assign_member(const struct act *act)
{
    struct authority *authority = act->authority;
    const struct payload_MemberAssigned *asked = &act->payload->MemberAssigned;
    const struct joint_name member = joint_name_of(asked->member);
    const uint32_t slot = capability_find(authority, act->space, asked->capability_id);

    if (!joint_name_is_set(&member))
        return OUTCOME_BAD_PAYLOAD;
    if (slot == SLOT_NONE || authority->capabilities[slot].depth != 1 ||
        !capability_is_live(authority, slot, act->time_ms))
        return OUTCOME_CAPABILITY_NOT_FOUND;
    struct capability *capability = &authority->capabilities[slot];
    if (joint_name_is_set(&capability->member) && !joint_name_eq(&capability->member, &member))
        return OUTCOME_KEY_OF_OTHER_MEMBER;
    if (capability_is_login(capability) && !key_is_zero(&asked->subject))
        return OUTCOME_KEY_NOT_OWNER;
    uint32_t holder = capability->subject;
    const enum outcome outcome =
        key_is_zero(&asked->subject) ? OUTCOME_APPLIED : find_new_holder(act, &member, &holder);
    if (outcome != OUTCOME_APPLIED)
        return outcome;
    if (!joint_name_is_set(&capability->member))
        undo_note_new_members(authority);
    capability->member = member;
    capability->approved_key = authority->actors[holder].key;
    capability_give(authority, slot, holder);
    return OUTCOME_APPLIED;
}

bool authority_is_joint(const struct authority *authority, struct span space)
{
    const uint32_t at = authority_space(authority, space);

    return at != SLOT_NONE && member_space_is_joint(authority, at);
}

struct joint_name authority_member_of_key(const struct authority *authority, struct span space,
                                          const struct key *key)
{
    const uint32_t at = authority_space(authority, space);

    return at != SLOT_NONE ? member_of_actor(authority, actor_find_newest(authority, key), at)
                           : nobody;
}

struct joint_name authority_member_of_lease(const struct authority *authority,
                                            const struct hash *id)
{
    const uint32_t slot = lease_find_id(authority, id);

    return slot != SLOT_NONE ? member_of_lease(authority, &authority->leases[slot]) : nobody;
}
