#include "services/consensus/authority/payer.h"

#include "common/pure/base/must.h"
#include "services/consensus/authority/actor.h"
#include "services/consensus/authority/capability.h"
#include "services/consensus/authority/root.h"
#include "services/consensus/authority/share.h"

/* Looking at so many takes about as long as ending one lease. */
#define CAPABILITIES_PER_LEASE 16u

bool payer_is_cut_above(const struct capability *all, uint32_t slot, uint32_t other)
{
    if (all[slot].depth >= all[other].depth)
        return false;
    while (all[other].depth > all[slot].depth)
        other = all[other].parent;
    return all[other].parent == all[slot].parent;
}

static bool goes_before(const struct capability *a, const struct capability *b)
{
    return a->depth != b->depth ? a->depth < b->depth : a->number < b->number;
}

uint32_t payer_choose(const struct authority *authority, uint32_t first, payer_test *test,
                      const void *context)
{
    const struct capability *all = authority->capabilities;
    uint32_t oldest = SLOT_NONE;

    for (uint32_t at = first; at != SLOT_NONE; at = all[at].next_of_subject) {
        if ((oldest == SLOT_NONE || all[at].number < all[oldest].number) &&
            test(authority, at, context))
            oldest = at;
    }
    if (oldest == SLOT_NONE)
        return SLOT_NONE;

    uint32_t best = oldest;
    for (uint32_t at = first; at != SLOT_NONE; at = all[at].next_of_subject) {
        if (goes_before(&all[at], &all[best]) && payer_is_cut_above(all, at, oldest) &&
            test(authority, at, context))
            best = at;
    }
    return best;
}

struct heir_need {
    struct capability_need need;
    uint32_t ender; /* SLOT_NONE: it is no actor any more */
    uint64_t number_max;
};

static bool may_inherit(const struct authority *authority, uint32_t slot, const void *context)
{
    const struct heir_need *heir = context;

    return authority->capabilities[slot].number <= heir->number_max &&
           capability_has_room_for(authority, slot, &heir->need) &&
           !capability_owns_from(authority, heir->ender, slot);
}

static uint32_t find_heir(const struct authority *authority, const struct lease *lease,
                          struct heir_need heir)
{
    uint32_t issuer = actor_find_newest(authority, &lease->issuer);
    if (issuer == SLOT_NONE)
        return SLOT_NONE;

    heir.need.type = EVENT_LeaseIssued;
    heir.need.resource = lease_resource(authority, lease);
    return payer_choose(authority, actor_first(authority, issuer, lease->space), may_inherit,
                        &heir);
}

uint32_t payer_heir_against(const struct authority *authority, const struct lease *lease,
                            uint32_t ender, uint64_t time_ms)
{
    const struct heir_need heir = {{.time_ms = time_ms}, ender, UINT64_MAX};

    return find_heir(authority, lease, heir);
}

uint32_t payer_heir(const struct authority *authority, const struct lease *lease, uint64_t time_ms)
{
    uint32_t slot = share_find_released(authority, lease->payer);
    MUST(slot != SLOT_NONE);

    const struct capability *released = &authority->capabilities[slot];
    const struct heir_need heir = {{.time_ms = time_ms},
                                   actor_find_newest(authority, &released->releaser),
                                   released->n_made_at_release};
    return find_heir(authority, lease, heir);
}

bool payer_is_lost(const struct authority *authority, const struct lease *lease, uint64_t time_ms)
{
    if (root_has_ended(authority, lease))
        return true;
    return share_find_released(authority, lease->payer) != SLOT_NONE &&
           payer_heir(authority, lease, time_ms) == SLOT_NONE;
}

uint32_t payer_search_cost(const struct authority *authority, const struct key *issuer_key)
{
    uint32_t issuer = actor_find_newest(authority, issuer_key);

    return issuer == SLOT_NONE ? 0
                               : authority->actors[issuer].n_capabilities / CAPABILITIES_PER_LEASE;
}
