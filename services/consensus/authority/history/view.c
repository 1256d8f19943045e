#include "services/consensus/authority/history/view.h"

#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/lookup/capability.h"
#include "services/consensus/authority/lookup/lease.h"
#include "services/consensus/authority/lookup/lease_time.h"
#include "services/consensus/authority/lookup/member.h"
#include "services/consensus/authority/lookup/share.h"

/* A lease that has a session lives as long as that does. */
static uint64_t last_ttl(const struct authority *authority, const struct lease *lease)
{
    uint32_t session = lease_find_id(authority, &lease->session);

    return lease_own_ttl_ms(session != SLOT_NONE ? &authority->leases[session] : lease);
}

struct lease_view view_lease(const struct authority *authority, uint32_t slot)
{
    const struct lease *lease = &authority->leases[slot];
    uint64_t end_ms = lease_end(authority, lease);
    const struct lease_hand_over hand_over = lease_hand_over(authority, lease, end_ms);

    return (struct lease_view){
        .id = lease->id,
        .number = lease->number,
        .token = lease->token,
        .session = lease->session,
        .n_members = lease->n_members,
        .space = name_span(&authority->spaces[lease->space]),
        .resource = lease_resource(authority, lease),
        .holder = lease_holder(authority, lease),
        .capability = capability_id(authority, &authority->capabilities[lease->payer]),
        .member = member_of_capability(authority, lease->payer),
        .issuer = lease->issuer,
        .issued_at_ms = lease->issued_at_ms,
        .renewed_at_ms = lease->renewed_at_ms,
        .expires_at_ms = end_ms,
        .free_at_ms = hand_over.free_ms,
        .over_at_ms = hand_over.over_ms,
        .ttl_ms = last_ttl(authority, lease),
        .n_renewals = lease->n_renewals,
        .is_provisional = lease->claim_ttl_ms != 0,
    };
}

struct capability_view view_capability(const struct authority *authority, uint32_t slot)
{
    const struct capability *capability = &authority->capabilities[slot];
    struct span parent = {nullptr, 0};
    uint32_t above = share_above(authority, slot);

    if (above != SLOT_NONE)
        parent = capability_id(authority, &authority->capabilities[above]);
    return (struct capability_view){
        .space = name_span(&authority->spaces[capability->space]),
        .id = capability_id(authority, capability),
        .parent = parent,
        .subject = capability->subject_key,
        .granter = capability->granter,
        .rights = capability_rights(authority, capability),
        .resource_prefix = capability_prefix(authority, capability),
        .expires_at_ms = capability->expires_at_ms,
        .made_at_ms = capability->made_at_ms,
        .depth = capability->depth,
        .state = capability_state_of(authority, slot),
        .leases_max = capability->leases_max,
        .n_leases = capability->n_leases,
        .actors_max = capability->actors_max,
        .lease_ttl_max_ms = capability->lease_ttl_max_ms,
        .n_actors = capability->has_ended ? 0 : capability->n_below,
        .member = member_of_capability(authority, slot),
        .approved_key = capability->approved_key,
    };
}

struct actor_view view_actor(const struct authority *authority, uint32_t slot)
{
    const struct actor *actor = &authority->actors[slot];
    struct actor_view view = {
        .key = actor->key,
        .is_rotated = actor->successor != SLOT_NONE,
        .rotated_at_ms = actor->rotated_at_ms,
    };

    if (view.is_rotated)
        view.successor = authority->actors[actor->successor].key;
    for (uint32_t space = 0; space < authority->n_spaces; space++) {
        uint32_t at = actor_first(authority, slot, space);
        for (; at != SLOT_NONE; at = authority->capabilities[at].next_of_subject) {
            bool is_root = authority->capabilities[at].depth == 0;
            if (capability_state_of(authority, at) != CAPABILITY_LIVE)
                continue;
            view.n_capabilities++;
            if (view.tier != ACTOR_TIER_2)
                view.tier = is_root ? ACTOR_TIER_2 : ACTOR_TIER_3;
        }
    }
    return view;
}
