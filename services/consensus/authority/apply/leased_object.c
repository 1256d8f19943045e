#include "services/consensus/authority/apply/leased_object.h"

#include "common/pure/event/cost.h"
#include "common/pure/governance/rules.h"
#include "services/consensus/authority/lookup/lease.h"
#include "services/consensus/authority/lookup/lease_rights.h"
#include "services/consensus/authority/lookup/read_right.h"
#include "services/consensus/authority/lookup/lease_time.h"
#include "services/consensus/authority/object/lock_link.h"
#include "services/consensus/authority/object/object_change.h"
#include "services/consensus/authority/apply/step_lapse.h"

/* How many orphans, from the first on, end at one revision. The first one is not typed. */
static uint32_t count_together(const struct authority *authority)
{
    const struct objects *objects = &authority->objects;
    uint32_t first = objects->orphans.first, n = 0;

    if (authority->rules < RULES_TRANSACTIONS)
        return 1;
    for (uint32_t at = first;
         at != SLOT_NONE && n < BLOCK_OBJECT_ENDS_MAX && !objects->all[at].is_typed &&
         hash_eq(&objects->all[at].lease_id, &objects->all[first].lease_id);
         at = ring_next(objects->on_lease, first, at))
        n++;
    return n;
}

static void expire_together(struct authority *authority, struct derived *derived, uint32_t n)
{
    const struct object *first = &authority->objects.all[authority->objects.orphans.first];
    const union event_payload payload = {
        .ObjectsSettled = {.following = n, .lease_id = first->lease_id}};

    if (n > 1)
        authority_derive(authority, derived, first->space, EVENT_ObjectsSettled, &payload);
    for (; n > 0; n--)
        object_expire(authority, derived, authority->objects.orphans.first);
}

uint32_t object_lease_sweep(struct authority *authority, struct derived *derived, uint32_t max)
{
    const struct object_ring *orphans = &authority->objects.orphans;
    uint32_t n = 0;

    while (orphans->n > 0) {
        bool is_typed = authority->objects.all[orphans->first].is_typed;
        uint32_t n_next = is_typed ? 1 : count_together(authority);
        if (n + n_next > max)
            break;
        if (is_typed)
            lapse_take(authority, derived, orphans->first);
        else
            expire_together(authority, derived, n_next);
        n += n_next;
    }
    return n;
}

/* An outcome must not tell whether a resource that the signer cannot read is leased. */
static bool is_hidden(const struct act *act, struct span resource)
{
    const struct read_scope scope =
        read_scope_at(act->authority, act->actor, act->space, act->time_ms);

    return authority_limits_reads(act->authority, act->space) &&
           !read_right_allows_name(&scope, resource);
}

enum outcome object_find_lease(const struct act *act, struct span resource, const struct hash *id,
                               uint32_t *ret_lease)
{
    const struct authority *authority = act->authority;
    uint32_t slot = lease_find(authority, act->space, resource);
    if (slot == SLOT_NONE)
        return OUTCOME_LEASE_LOST;

    const struct lease *lease = &authority->leases[slot];
    if ((!hash_is_zero(id) && !hash_eq(id, &lease->id)) ||
        lease_is_over(authority, lease, act->time_ms))
        return OUTCOME_LEASE_LOST;
    if (!lease_may_release(act, lease))
        return is_hidden(act, resource) ? OUTCOME_LEASE_LOST : OUTCOME_LEASE_NOT_HOLDER;
    *ret_lease = slot;
    return OUTCOME_APPLIED;
}

bool object_is_open_to(const struct act *act, uint32_t slot)
{
    const struct authority *authority = act->authority;
    uint32_t lease = lease_find_id(authority, &authority->objects.all[slot].lease_id);

    if (lease == SLOT_NONE)
        return !lock_link_is_awaited(authority, slot);
    return lease_may_release(act, &authority->leases[lease]) ||
           lease_is_over(authority, &authority->leases[lease], act->time_ms);
}
