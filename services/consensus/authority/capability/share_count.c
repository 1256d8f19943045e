#include "services/consensus/authority/capability/share_count.h"

#include "common/pure/base/must.h"
#include "common/pure/governance/quota_promise.h"
#include "services/consensus/authority/history/heir_changes.h"

/* Nobody stands above roots, so those of one owner stay together and need one actor's place. */
static bool is_last_root_of_owner(const struct capability *all, uint32_t root)
{
    uint32_t at = all[root].next_sibling;

    while (at != SLOT_NONE && all[at].subject != all[root].subject)
        at = all[at].next_sibling;
    return at == SLOT_NONE;
}

static uint32_t count_roots(const struct authority *authority)
{
    const struct capability *all = authority->capabilities;
    uint32_t n = 0;

    for (uint32_t at = authority->first_root; at != SLOT_NONE; at = all[at].next_sibling)
        n++;
    return n;
}

static struct root_parts divide(const struct authority *authority, enum share_table table,
                                uint32_t limit)
{
    const struct capability *all = authority->capabilities;
    uint32_t n = count_roots(authority);
    struct root_parts parts = {n > 0 ? limit / 2 / n : 0, 0};

    for (uint32_t at = authority->first_root; at != SLOT_NONE; at = all[at].next_sibling)
        parts.n_untaken += share_less(parts.each, share_taken_of_part(authority, &all[at], table));
    return parts;
}

void share_divide_objects(struct authority *authority)
{
    struct objects *objects = &authority->objects;

    objects->parts = divide(authority, SHARE_OF_OBJECTS, authority->limits.objects);
    objects->cell_parts = divide(authority, SHARE_OF_CELLS, authority->limits.object_cells);
}

void share_divide_tables(struct authority *authority)
{
    const struct authority_limits *limits = &authority->limits;
    const uint32_t sizes[SHARE_TABLES] = {
        [SHARE_OF_LEASES] = limits->leases,
        [SHARE_OF_PLACES] = (uint32_t)min_u64(limits->actors, limits->capabilities),
        [SHARE_OF_OBJECTS] = limits->objects,
        [SHARE_OF_CELLS] = limits->object_cells,
        [SHARE_OF_WAITERS] = limits->leases};

    for (uint32_t table = 0; table < SHARE_TABLES; table++) {
        struct promises *promises = &authority->promises[table];
        promises->are_kept =
            promises->n_promised > 0 && promises->n_promised <= quota_promise_room(sizes[table]);
    }
    authority->lease_parts = divide(authority, SHARE_OF_LEASES, sizes[SHARE_OF_LEASES]);
    authority->capability_parts = divide(authority, SHARE_OF_PLACES, sizes[SHARE_OF_PLACES]);
    share_divide_objects(authority);
}

/* Later there may be more roots: then each has a smaller part, of which some is taken. */
void share_divide(struct authority *authority)
{
    const struct capability *all = authority->capabilities;

    authority->n_live = 0;
    for (uint32_t at = authority->first_root; at != SLOT_NONE; at = all[at].next_sibling)
        authority->n_live += all[at].n_below + is_last_root_of_owner(all, at);
    share_divide_tables(authority);
}

/* The capability is about to take up `n` entries of the table, or of its promise if it is not a
 * root. `parts` is nullptr if the table has none. */
static inline void count(struct authority *authority, struct capability *capability,
                         enum share_table table, struct root_parts *parts, uint32_t n)
{
    if (capability->depth > 0 && !promise_is_given(capability, table))
        return;
    struct capability *root = &authority->capabilities[capability->root];
    struct promises *promises = &authority->promises[table];
    const uint32_t before = share_taken_of_part(authority, root, table);

    if (capability != root) {
        const uint32_t quota = share_quota(capability, table);
        const uint32_t was_unused = share_less(quota, share_taken_of_promise(capability, table));
        promises->n_unused = promises->n_unused - was_unused + share_less(quota, n);
        root->promise.n_used[table] += was_unused - share_less(quota, n);
    }
    const uint32_t now = share_less(capability == root ? n : share_taken(root, table),
                                    promises->are_kept ? root->promise.n_used[table] : 0);
    if (parts != nullptr)
        parts->n_untaken += share_less(parts->each, now) - share_less(parts->each, before);
}

/* 0 unless it is a live child of a root without a quota. */
static uint32_t busy_count(const struct authority *authority, enum share_table table, uint32_t slot)
{
    const struct capability *capability = &authority->capabilities[slot];
    bool counts = capability->depth == 1 && capability->state == CAPABILITY_LIVE &&
                  share_quota(capability, table) == 0;

    return counts ? share_taken(capability, table) : 0;
}

uint32_t share_busiest(const struct authority *authority, enum share_table table, uint32_t *ret_n)
{
    *ret_n = busy_count(authority, table, authority->busiest[table]);
    return *ret_n > 0 ? authority->busiest[table] : SLOT_NONE;
}

void share_note_busy(struct authority *authority, enum share_table table, uint32_t slot)
{
    if (busy_count(authority, table, slot) >
        busy_count(authority, table, authority->busiest[table]))
        authority->busiest[table] = slot;
}

void share_set_leases(struct authority *authority, uint32_t slot, uint32_t n)
{
    struct capability *capability = &authority->capabilities[slot];

    count(authority, capability, SHARE_OF_LEASES, &authority->lease_parts, n);
    heir_changes_note_count(authority, capability, n);
    capability->n_leases = n;
    share_note_busy(authority, SHARE_OF_LEASES, slot);
}

void share_set_objects(struct authority *authority, uint32_t slot, uint32_t n_objects,
                       uint32_t n_cells)
{
    struct capability *capability = &authority->capabilities[slot];

    count(authority, capability, SHARE_OF_OBJECTS, &authority->objects.parts, n_objects);
    count(authority, capability, SHARE_OF_CELLS, &authority->objects.cell_parts, n_cells);
    capability->n_objects = n_objects;
    capability->n_cells = n_cells;
    share_note_busy(authority, SHARE_OF_OBJECTS, slot);
    share_note_busy(authority, SHARE_OF_CELLS, slot);
}

void share_set_places(struct authority *authority, uint32_t slot, uint32_t n_below, uint32_t n_kept)
{
    struct capability *capability = &authority->capabilities[slot];

    count(authority, capability, SHARE_OF_PLACES, &authority->capability_parts,
          capability->depth == 0 ? n_below + n_kept : n_below);
    if (capability->depth == 0)
        authority->n_live = authority->n_live - capability->n_below + n_below;
    capability->n_below = n_below;
    capability->n_kept = n_kept;
    share_note_busy(authority, SHARE_OF_PLACES, slot);
}

void share_set_waiters(struct authority *authority, uint32_t slot, uint32_t n)
{
    count(authority, &authority->capabilities[slot], SHARE_OF_WAITERS, nullptr, n);
    authority->capabilities[slot].n_waiters = n;
}

void share_keep(struct authority *authority, uint32_t slot)
{
    struct capability *all = authority->capabilities;

    if (all[slot].n_leases == 0)
        return;
    all[slot].is_kept = true;
    for (uint32_t at = share_above(authority, slot); at != SLOT_NONE;
         at = share_above(authority, at))
        share_set_places(authority, at, all[at].n_below, all[at].n_kept + 1);
}

void share_take_actor(struct authority *authority, uint32_t parent)
{
    const struct capability *all = authority->capabilities;

    for (uint32_t at = parent; at != SLOT_NONE; at = all[at].parent)
        share_set_places(authority, at, all[at].n_below + 1, all[at].n_kept);
}

void share_give_back_actors(struct authority *authority, uint32_t slot)
{
    const struct capability *all = authority->capabilities;
    uint32_t n = 1 + all[slot].n_below;

    /* Below an ended one, those above have their room back already. */
    for (uint32_t at = all[slot].parent; at != SLOT_NONE && all[at].state == CAPABILITY_LIVE;
         at = all[at].parent) {
        MUST(all[at].n_below >= n);
        share_set_places(authority, at, all[at].n_below - n, all[at].n_kept);
    }
}
