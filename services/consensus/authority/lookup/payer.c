#include "services/consensus/authority/lookup/payer.h"

#include "common/pure/base/must.h"
#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/lookup/share.h"

/* Looking at so many takes about as long as ending one lease. */
constexpr unsigned CAPABILITIES_PER_LEASE = 16;

/* Was `slot` cut from a capability above the parent of `other`, or is it a root itself? */
static bool payer_is_cut_above(const struct capability *all, uint32_t slot, uint32_t other)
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

/* New capabilities join a list at its front, and a rotation of the key reverses it. So ages fall
 * from the oldest towards both ends, and a walk in this order tests few after its first success. */
struct walk {
    uint32_t ahead, behind;
};

static struct walk walk_begin(const struct capability *all, uint32_t first)
{
    uint32_t oldest = first;

    for (uint32_t at = first; at != SLOT_NONE; at = all[at].next_of_subject)
        if (all[at].number < all[oldest].number)
            oldest = at;
    return (struct walk){oldest, oldest != first ? all[oldest].previous_of_subject : SLOT_NONE};
}

static inline uint32_t walk_next(struct walk *walk, const struct capability *all)
{
    uint32_t at = walk->ahead != SLOT_NONE ? walk->ahead : walk->behind;

    if (walk->ahead != SLOT_NONE)
        walk->ahead = all[at].next_of_subject;
    else if (at != SLOT_NONE)
        walk->behind = all[at].previous_of_subject;
    return at;
}

uint32_t payer_choose(const struct authority *authority, uint32_t first, payer_test *test,
                      const void *context)
{
    const struct capability *all = authority->capabilities;
    struct walk rest = walk_begin(all, first), start; /* all before `start` have failed the test */
    uint32_t oldest, at, parents[DELEGATION_DEPTH_MAX + 1] = {0};

    do {
        start = rest;
        oldest = walk_next(&rest, all);
    } while (oldest != SLOT_NONE && !test(authority, oldest, context));
    while ((at = walk_next(&rest, all)) != SLOT_NONE)
        if (all[at].number < all[oldest].number && test(authority, at, context))
            oldest = at;
    if (oldest == SLOT_NONE || all[oldest].depth == 0)
        return oldest;

    uint32_t best = oldest;
    for (at = oldest; at != SLOT_NONE; at = all[at].parent)
        parents[all[at].depth] = all[at].parent;
    for (struct walk walk = start; (at = walk_next(&walk, all)) != SLOT_NONE;) {
        /* Older ones have failed the test. The rest is payer_is_cut_above(at, oldest). */
        if (all[at].number > all[oldest].number && goes_before(&all[at], &all[best]) &&
            all[at].parent == parents[all[at].depth] && test(authority, at, context))
            best = at;
    }
    return best;
}

struct heir_need {
    struct capability_need need;
    uint32_t ender; /* SLOT_NONE: it is no actor any more */
    uint64_t number_max;
};

/* Is the live capability's ancestor that the last search found still the ender's? */
static bool is_still_owned(const struct authority *authority, uint32_t slot, uint32_t ender)
{
    uint32_t known = authority->search_hints[slot].of_ender;

    return known != 0 && authority->capabilities[known - 1].subject == ender;
}

/* capability_owns_from for a live capability. */
static bool is_owned(const struct authority *authority, uint32_t slot, uint32_t ender)
{
    uint32_t at = slot;

    while (at != SLOT_NONE && authority->capabilities[at].subject != ender)
        at = authority->capabilities[at].parent;
    if (at != SLOT_NONE)
        authority->search_hints[slot].of_ender = at + 1;
    return at != SLOT_NONE;
}

static bool may_inherit(const struct authority *authority, uint32_t slot, const void *context)
{
    const struct heir_need *heir = context;

    return authority->capabilities[slot].number <= heir->number_max &&
           !is_still_owned(authority, slot, heir->ender) &&
           capability_has_room_for(authority, slot, &heir->need) &&
           !is_owned(authority, slot, heir->ender);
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

static bool may_pay(const struct authority *authority, uint32_t slot, const void *need)
{
    return capability_has_room_for(authority, slot, need);
}

static bool might_pay(const struct authority *authority, uint32_t slot, const void *need)
{
    return capability_covers(authority, slot, need);
}

struct capability_payers capability_find_payers(const struct authority *authority,
                                                const struct capability_need *need)
{
    uint32_t first = actor_first(authority, need->actor, need->space);
    struct capability_payers found = {payer_choose(authority, first, may_pay, need), SLOT_NONE};

    if (found.with_room == SLOT_NONE)
        found.full = payer_choose(authority, first, might_pay, need);
    return found;
}

bool capability_find_scope(const struct authority *authority, const struct capability_need *need,
                           uint32_t *ret_bytes)
{
    const struct capability *all = authority->capabilities;
    struct capability_payers payers = capability_find_payers(authority, need);
    uint32_t payer = payers.with_room != SLOT_NONE ? payers.with_room : payers.full;
    uint32_t at = actor_first(authority, need->actor, need->space);
    if (payer == SLOT_NONE)
        return false;

    *ret_bytes = 0;
    for (; at != SLOT_NONE; at = all[at].next_of_subject) {
        if (all[at].prefix_size > *ret_bytes && capability_covers(authority, at, need) &&
            !payer_is_cut_above(all, payer, at))
            *ret_bytes = all[at].prefix_size;
    }
    return true;
}
