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

uint32_t object_share_branch(const struct authority *authority, const struct object_payers *payers)
{
    return is_still_there(authority, payers, 1) ? payers->slots[1] : SLOT_NONE;
}

/* A write by the capabilities of `branch`, which is the root itself if there is no child. */
struct write {
    const struct object_charge *now;
    uint32_t branch, n_cells;
};

/* The root would pay `n_more` more, and `n` in all. If the object leaves another branch's promise,
 * that promise is unused again and keeps its room. So the object then counts as a new one. */
static bool has_room_in_root(const struct authority *authority, const struct write *write,
                             enum share_table table, uint32_t n, uint32_t n_more)
{
    const uint32_t root = authority->capabilities[write->branch].root;

    if (authority->promises[table].are_kept) {
        const uint32_t former = object_share_branch(authority, &write->now->payers);
        if (promise_is_kept(authority, write->branch, table))
            return true;
        if (former != SLOT_NONE && promise_is_kept(authority, former, table))
            return n <= share_free_for_root(authority, table, root,
                                            share_free_in_table(authority, table));
    }
    return n_more == 0 || share_has_room(authority, table, root, n_more);
}

/* Can this capability take the write's cells in place of what the object costs it now? */
static bool has_room_at(const struct authority *authority, uint32_t slot, const struct write *write)
{
    const struct object_charge *now = write->now;
    uint32_t depth = authority->capabilities[slot].depth;
    bool pays_now = depth < now->payers.n && now->payers.slots[depth] == slot &&
                    is_still_there(authority, &now->payers, depth);
    uint32_t n_more = share_less(write->n_cells, pays_now ? now->n_cells : 0);

    if (depth == 0)
        return has_room_in_root(authority, write, SHARE_OF_CELLS, write->n_cells, n_more) &&
               has_room_in_root(authority, write, SHARE_OF_OBJECTS, 1, !pays_now);
    return (n_more == 0 || share_has_room(authority, SHARE_OF_CELLS, slot, n_more)) &&
           (pays_now || share_has_room(authority, SHARE_OF_OBJECTS, slot, 1));
}

static bool has_room(const struct authority *authority, const struct object_charge *now,
                     const struct object_charge *next)
{
    const uint32_t branch = object_share_branch(authority, &next->payers);
    const struct write write = {now, branch != SLOT_NONE ? branch : next->payers.slots[0],
                                next->n_cells};

    for (uint32_t depth = 0; depth < next->payers.n; depth++)
        if (is_still_there(authority, &next->payers, depth) &&
            !has_room_at(authority, next->payers.slots[depth], &write))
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
    const struct write write = {search->now, authority->capabilities[slot].branch, search->n_cells};
    uint32_t *known = &authority->search_hints[slot].of_objects;

    if (authority->capabilities[slot].has_ended ||
        (*known != 0 && !has_room_at(authority, *known - 1, &write)) ||
        !capability_covers(authority, slot, search->need))
        return false;
    while (slot != SLOT_NONE && has_room_at(authority, slot, &write))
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
    if (need == nullptr) {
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
    uint32_t at = slot;

    while (at != SLOT_NONE && share_has_room(authority, table, at, n))
        at = authority->capabilities[at].parent;
    return at != SLOT_NONE && share_applies(authority, at, slot, table) ? at : SLOT_NONE;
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
