#include "services/consensus/authority/lookup/lease_rights.h"

#include "common/pure/etcd/etcd_name.h"
#include "common/pure/event/lease_id.h"
#include "common/pure/governance/rules.h"
#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/lookup/lease.h"
#include "services/consensus/authority/lookup/lease_time.h"
#include "services/consensus/authority/lookup/login.h"
#include "services/consensus/authority/lookup/member.h"
#include "services/consensus/authority/lookup/payer.h"

/* The capability with which it was issued may belong to a newer key than the issuer's. */
static bool holds_payer(const struct act *act, const struct lease *lease)
{
    const struct capability *payer = &act->authority->capabilities[lease->payer];

    return payer->state == CAPABILITY_LIVE && payer->subject == act->actor;
}

/* etcd's clients name a lease only by its ID. If one member could issue that ID to another member's
 * gateway, it could end the locks that the gateway then takes with it. */
static bool has_only_label(const struct authority *authority, const struct lease *lease)
{
    return authority_next_rules(authority) >= RULES_SHARED_NAMES &&
           member_space_is_joint(authority, lease->space) &&
           etcd_name_is_of_lease(lease_resource(authority, lease));
}

static bool is_issuer_or_holder(const struct act *act, const struct lease *lease)
{
    return actor_answers_to(act->authority, act->actor, &lease->issuer) ||
           (actor_is_named(act->authority, act->actor, lease_holder(act->authority, lease)) &&
            !has_only_label(act->authority, lease));
}

bool lease_is_own(const struct act *act, const struct lease *lease)
{
    return holds_payer(act, lease) || is_issuer_or_holder(act, lease);
}

/* Such a lease can end with that key, which lists of earlier heights could not follow. */
static bool keeps_recalled_key(const struct authority *authority, const struct lease *lease)
{
    return lease->key != KEY_NONE && lease->key != KEY_DELETED &&
           authority->objects.all[lease->key - 1].lease_size > 0;
}

bool lease_is_session(const struct act *act, const struct hash *id)
{
    const struct authority *authority = act->authority;
    uint32_t slot = lease_find_id(authority, id);

    return slot != SLOT_NONE && hash_is_zero(&authority->leases[slot].session) &&
           !lease_has_run_out(authority, &authority->leases[slot], act->time_ms) &&
           !keeps_recalled_key(authority, &authority->leases[slot]) &&
           lease_is_own(act, &authority->leases[slot]);
}

bool lease_is_narrowed_session(const struct authority *authority,
                               const struct capability_need *need)
{
    const struct lease *all = authority->leases;

    if ((event_right(need->type) != EVENT_LeaseRenewed && need->type != EVENT_LeaseReleased) ||
        !lease_name_is_of_session(need->resource))
        return false;
    const uint32_t slot = lease_find(authority, need->space, need->resource);
    if (slot == SLOT_NONE || !hash_is_zero(&all[slot].session) ||
        all[slot].n_members > NARROWED_SESSION_LEASES_MAX)
        return false;
    const struct capability *payer = &authority->capabilities[all[slot].payer];
    if (!capability_is_live(authority, all[slot].payer, need->time_ms) ||
        payer->subject != need->actor || !capability_allows_type(payer, need->type))
        return false;
    for (uint32_t at = all[slot].next; at != slot; at = all[at].next)
        if (all[at].space != need->space || !span_begins_with(lease_resource(authority, &all[at]),
                                                              capability_prefix(authority, payer)))
            return false;
    return true;
}

/* An actor above the payer gets the room back, unless the lease can do without it. */
bool lease_may_release(const struct act *act, const struct lease *lease)
{
    return is_issuer_or_holder(act, lease) ||
           (capability_owns_from(act->authority, act->actor, lease->payer) &&
            payer_heir_against(act->authority, lease, act->actor, act->time_ms) == SLOT_NONE &&
            !login_is_vouched_by_signer(act, lease->payer));
}

bool lease_may_step_on(const struct act *act, const struct lease *lease)
{
    if (!member_space_is_joint(act->authority, act->space) || lease_may_release(act, lease))
        return true;
    const struct joint_name member = member_of_lease(act->authority, lease);
    return member_includes(act, act->actor, &member);
}
