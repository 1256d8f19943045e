#include "services/consensus/authority/object/object_share.h"

#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/lookup/payer.h"
#include "services/consensus/authority/capability/share_count.h"

/* Its slot may have been given to a later capability. */
static bool is_still_there(const struct authority *authority, const struct object_payers *payers,
                           uint32_t depth)
{
    return depth < payers->n && table_is_used(&authority->capability_table, payers->slots[depth]) &&
           authority->capabilities[payers->slots[depth]].number <= payers->n_made;
}

static void list_payers(const struct authority *authority, uint32_t slot,
                        struct object_payers *ret_payers)
{
    const struct capability *all = authority->capabilities;

    ret_payers->n_made = authority->n_capabilities_made;
    ret_payers->n = all[slot].depth + 1;
    for (; slot != SLOT_NONE; slot = all[slot].parent)
        ret_payers->slots[all[slot].depth] = slot;
}

/* Can this capability take `n_cells` in place of what the object costs it now? */
static bool has_room_at(const struct authority *authority, uint32_t slot,
                        const struct object_charge *now, uint32_t n_cells)
{
    uint32_t depth = authority->capabilities[slot].depth;
    bool pays_now = depth < now->payers.n && now->payers.slots[depth] == slot &&
                    is_still_there(authority, &now->payers, depth);
    uint32_t n_paid = pays_now ? now->n_cells : 0;

    return (n_cells <= n_paid ||
            share_has_room(authority, SHARE_OF_CELLS, slot, n_cells - n_paid)) &&
           (pays_now || share_has_room(authority, SHARE_OF_OBJECTS, slot, 1));
}

static bool has_room(const struct authority *authority, const struct object_charge *now,
                     const struct object_charge *next)
{
    for (uint32_t depth = 0; depth < next->payers.n; depth++)
        if (is_still_there(authority, &next->payers, depth) &&
            !has_room_at(authority, next->payers.slots[depth], now, next->n_cells))
            return false;
    return true;
}

struct search {
    const struct capability_need *need;
    const struct object_charge *now;
    uint32_t n_cells;
};

static bool may_pay(const struct authority *authority, uint32_t slot, const void *context)
{
    const struct search *search = context;
    uint32_t *known = &authority->search_hints[slot].of_objects;

    if (authority->capabilities[slot].has_ended ||
        (*known != 0 && !has_room_at(authority, *known - 1, search->now, search->n_cells)) ||
        !capability_covers(authority, slot, search->need))
        return false;
    while (slot != SLOT_NONE && has_room_at(authority, slot, search->now, search->n_cells))
        slot = authority->capabilities[slot].parent;
    if (slot != SLOT_NONE)
        *known = slot + 1;
    return slot == SLOT_NONE;
}

enum outcome object_share_choose(const struct authority *authority,
                                 const struct capability_need *need,
                                 const struct object_charge *now, struct object_charge *next)
{
    const struct objects *objects = &authority->objects;
    const struct search search = {need, now, next->n_cells};

    if ((now->n_cells == 0 && objects->n_charged >= authority->limits.objects) ||
        objects->n_cells - now->n_cells + next->n_cells > authority->limits.object_cells)
        return OUTCOME_STATE_FULL;
    if (need == NULL) {
        next->payers = now->payers;
        return has_room(authority, now, next) ? OUTCOME_APPLIED : OUTCOME_OBJECT_SHARE_FULL;
    }
    uint32_t payer =
        payer_choose(authority, actor_first(authority, need->actor, need->space), may_pay, &search);
    if (payer == SLOT_NONE)
        return OUTCOME_OBJECT_SHARE_FULL;
    list_payers(authority, payer, &next->payers);
    return OUTCOME_APPLIED;
}

/* `sign` is 1 or -1. */
static void count(struct authority *authority, const struct object_charge *charge, int sign)
{
    const uint32_t one = (uint32_t)sign, n_cells = one * charge->n_cells;

    if (charge->n_cells == 0)
        return;
    authority->objects.n_charged += one;
    authority->objects.n_cells += n_cells;
    for (uint32_t depth = 0; depth < charge->payers.n; depth++) {
        if (!is_still_there(authority, &charge->payers, depth))
            continue;
        uint32_t slot = charge->payers.slots[depth];
        const struct capability *capability = &authority->capabilities[slot];
        share_set_objects(authority, slot, capability->n_objects + one,
                          capability->n_cells + n_cells);
    }
}

void object_share_move(struct authority *authority, const struct object_charge *from,
                       const struct object_charge *to)
{
    count(authority, from, -1);
    count(authority, to, 1);
}

static uint32_t find_full_above(const struct authority *authority, uint32_t slot,
                                enum share_table table, uint32_t n)
{
    while (slot != SLOT_NONE && share_has_room(authority, table, slot, n))
        slot = authority->capabilities[slot].parent;
    return slot;
}

static bool might_pay(const struct authority *authority, uint32_t slot, const void *need)
{
    return capability_covers(authority, slot, need);
}

uint32_t object_share_find_full(const struct authority *authority,
                                const struct capability_need *need, enum share_table *ret_table)
{
    uint32_t first = actor_first(authority, need->actor, need->space);
    uint32_t payer = payer_choose(authority, first, might_pay, need);

    for (uint32_t n = 1; n <= 2 * LARGE_EVENT_BYTES_MAX / OBJECT_CELL_BYTES; n *= 2) {
        *ret_table = SHARE_OF_CELLS;
        uint32_t full = find_full_above(authority, payer, SHARE_OF_CELLS, n);
        if (full == SLOT_NONE && n <= OBJECT_WRITES_MAX) {
            *ret_table = SHARE_OF_OBJECTS;
            full = find_full_above(authority, payer, SHARE_OF_OBJECTS, n);
        }
        if (full != SLOT_NONE)
            return full;
    }
    return SLOT_NONE;
}
