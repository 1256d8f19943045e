#include "services/consensus/authority/share.h"

#include "common/pure/base/must.h"
#include "services/consensus/authority/capability_tree.h"
#include "services/consensus/authority/heir_changes.h"
#include "services/consensus/authority/undo_log.h"

uint32_t share_above(const struct authority *authority, uint32_t slot)
{
    const struct capability *capability = &authority->capabilities[slot];

    /* The parent of an ended one is kept only while leases count for both. */
    if (capability->state != CAPABILITY_LIVE &&
        (capability->n_leases == 0 || capability->are_leases_over))
        return SLOT_NONE;
    return capability->parent;
}

static uint32_t less(uint32_t a, uint32_t b)
{
    return a > b ? a - b : 0;
}

/* Live capabilities below this one, and those that are kept. */
static uint32_t n_places(const struct capability *capability)
{
    return capability->n_below + capability->n_kept;
}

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

static uint32_t taken_by(const struct capability *capability, enum share_table table)
{
    if (table == SHARE_OF_OBJECTS || table == SHARE_OF_CELLS)
        return table == SHARE_OF_OBJECTS ? capability->n_objects : capability->n_cells;
    return table == SHARE_OF_LEASES ? capability->n_leases : n_places(capability);
}

static struct root_parts divide(const struct authority *authority, enum share_table table,
                                uint32_t limit)
{
    const struct capability *all = authority->capabilities;
    uint32_t n = count_roots(authority);
    struct root_parts parts = {n > 0 ? limit / 2 / n : 0, 0};

    for (uint32_t at = authority->first_root; at != SLOT_NONE; at = all[at].next_sibling)
        parts.n_untaken += less(parts.each, taken_by(&all[at], table));
    return parts;
}

void share_divide_objects(struct authority *authority)
{
    struct objects *objects = &authority->objects;

    objects->parts = divide(authority, SHARE_OF_OBJECTS, authority->limits.objects);
    objects->cell_parts = divide(authority, SHARE_OF_CELLS, authority->limits.object_cells);
}

/* Later there may be more roots: then each has a smaller part, of which some is taken. */
void share_divide(struct authority *authority)
{
    const struct authority_limits *limits = &authority->limits;
    const struct capability *all = authority->capabilities;
    uint32_t places = limits->actors < limits->capabilities ? limits->actors : limits->capabilities;

    authority->n_live = 0;
    for (uint32_t at = authority->first_root; at != SLOT_NONE; at = all[at].next_sibling)
        authority->n_live += all[at].n_below + is_last_root_of_owner(all, at);
    authority->lease_parts = divide(authority, SHARE_OF_LEASES, limits->leases);
    authority->capability_parts = divide(authority, SHARE_OF_PLACES, places);
    share_divide_objects(authority);
}

/* A root takes up `now` instead of `before`. */
static void count_part(struct root_parts *parts, uint32_t before, uint32_t now)
{
    parts->n_untaken -= less(parts->each, before);
    parts->n_untaken += less(parts->each, now);
}

static uint32_t quota_of(const struct capability *capability, enum share_table table)
{
    if (table == SHARE_OF_OBJECTS || table == SHARE_OF_CELLS)
        return OBJECT_CELLS_PER_LEASE * capability->leases_max;
    return table == SHARE_OF_LEASES ? capability->leases_max : capability->actors_max;
}

uint32_t share_free_for_root(const struct authority *authority, enum share_table table,
                             uint32_t root, uint32_t n_free)
{
    const struct root_parts *const all[] = {[SHARE_OF_LEASES] = &authority->lease_parts,
                                            [SHARE_OF_PLACES] = &authority->capability_parts,
                                            [SHARE_OF_OBJECTS] = &authority->objects.parts,
                                            [SHARE_OF_CELLS] = &authority->objects.cell_parts};
    const struct root_parts *parts = all[table];

    return less(n_free, parts->n_untaken) +
           less(parts->each, taken_by(&authority->capabilities[root], table));
}

/* `n_free` entries of the table are free. Would it be full after taking `n_more`? */
static inline bool is_full(const struct authority *authority, enum share_table table, uint32_t slot,
                           uint32_t n_free, uint32_t n_more)
{
    const struct capability *capability = &authority->capabilities[slot];
    uint32_t n = taken_by(capability, table) + n_more;

    if (quota_of(capability, table) != 0)
        return n >= quota_of(capability, table);
    if (capability->depth > 1)
        return false;
    if (n_free == 0)
        return false; /* nobody's share is full, but the table */
    uint32_t n_left = less(share_free_for_root(authority, table, capability->root, n_free), n_more);
    return capability->depth == 0 ? n_left == 0 : n >= n_left;
}

bool share_is_full_of_leases(const struct authority *authority, uint32_t slot)
{
    const struct table *table = &authority->lease_table;

    return is_full(authority, SHARE_OF_LEASES, slot, table->capacity - table->n, 0);
}

uint32_t share_find_full(const struct authority *authority, uint32_t slot)
{
    uint32_t at = slot;

    while (at != SLOT_NONE && !share_is_full_of_leases(authority, at))
        at = share_above(authority, at);
    if (at != SLOT_NONE)
        authority->search_hints[slot].of_leases = at + 1;
    return at;
}

bool share_is_still_full(const struct authority *authority, uint32_t slot)
{
    uint32_t known = authority->search_hints[slot].of_leases;

    return known != 0 && share_is_full_of_leases(authority, known - 1);
}

bool share_has_room(const struct authority *authority, enum share_table table, uint32_t slot,
                    uint32_t n)
{
    uint32_t n_free = table == SHARE_OF_OBJECTS
                          ? authority->limits.objects - authority->objects.n_charged
                          : authority->limits.object_cells - authority->objects.n_cells;

    return !is_full(authority, table, slot, n_free, n - 1);
}

uint32_t share_left(const struct authority *authority, enum share_table table, uint32_t slot,
                    uint32_t n_free)
{
    uint32_t low = 0, high = n_free;

    while (low < high) {
        const uint32_t middle = low + (high - low) / 2;
        if (is_full(authority, table, slot, n_free, middle))
            high = middle;
        else
            low = middle + 1;
    }
    return low;
}

/* 0 unless it is a live child of a root without a quota. */
static uint32_t busy_count(const struct authority *authority, enum share_table table, uint32_t slot)
{
    const struct capability *capability = &authority->capabilities[slot];
    bool counts = capability->depth == 1 && capability->state == CAPABILITY_LIVE &&
                  quota_of(capability, table) == 0;

    return counts ? taken_by(capability, table) : 0;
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

static void set_leases(struct authority *authority, uint32_t slot, uint32_t n)
{
    struct capability *capability = &authority->capabilities[slot];

    if (capability->depth == 0)
        count_part(&authority->lease_parts, capability->n_leases, n);
    heir_changes_note_count(authority, capability, n);
    capability->n_leases = n;
    share_note_busy(authority, SHARE_OF_LEASES, slot);
}

void share_set_objects(struct authority *authority, uint32_t slot, uint32_t n_objects,
                       uint32_t n_cells)
{
    struct capability *capability = &authority->capabilities[slot];

    if (capability->depth == 0) {
        count_part(&authority->objects.parts, capability->n_objects, n_objects);
        count_part(&authority->objects.cell_parts, capability->n_cells, n_cells);
    }
    capability->n_objects = n_objects;
    capability->n_cells = n_cells;
    share_note_busy(authority, SHARE_OF_OBJECTS, slot);
    share_note_busy(authority, SHARE_OF_CELLS, slot);
}

void share_take(struct authority *authority, uint32_t payer)
{
    for (uint32_t at = payer; at != SLOT_NONE; at = share_above(authority, at))
        set_leases(authority, at, authority->capabilities[at].n_leases + 1);
}

static void set_places(struct authority *authority, uint32_t slot, uint32_t n_below,
                       uint32_t n_kept)
{
    struct capability *capability = &authority->capabilities[slot];

    if (capability->depth == 0) {
        count_part(&authority->capability_parts, n_places(capability), n_below + n_kept);
        authority->n_live = authority->n_live - capability->n_below + n_below;
    }
    capability->n_below = n_below;
    capability->n_kept = n_kept;
    share_note_busy(authority, SHARE_OF_PLACES, slot);
}

void share_keep(struct authority *authority, uint32_t slot)
{
    struct capability *all = authority->capabilities;

    if (all[slot].n_leases == 0)
        return;
    all[slot].is_kept = true;
    for (uint32_t at = share_above(authority, slot); at != SLOT_NONE;
         at = share_above(authority, at))
        set_places(authority, at, all[at].n_below, all[at].n_kept + 1);
}

/* Leases, and capabilities that were kept for them. */
static void give_back(struct authority *authority, uint32_t from, uint32_t n, uint32_t n_kept)
{
    for (uint32_t at = from; at != SLOT_NONE;) {
        struct capability *capability = &authority->capabilities[at];
        uint32_t above = share_above(authority, at);

        MUST(capability->n_leases >= n && capability->n_kept >= n_kept);
        if (capability->state != CAPABILITY_LIVE && capability->n_leases == n)
            undo_note_row(authority, ROWS_CAPABILITIES, at); /* it loses its parent */
        set_leases(authority, at, capability->n_leases - n);
        set_places(authority, at, capability->n_below, capability->n_kept - n_kept);
        if (capability->n_leases == 0 && capability->is_kept) {
            capability->is_kept = false;
            n_kept++;
        }
        if (capability->state != CAPABILITY_LIVE)
            capability_retire(authority, at);
        at = above;
    }
}

void share_give_back(struct authority *authority, uint32_t payer)
{
    give_back(authority, payer, 1, 0);
}

void share_release(struct authority *authority, uint32_t slot, const struct key *releaser)
{
    struct capability *capability = &authority->capabilities[slot];

    MUST(capability->state != CAPABILITY_LIVE);
    if (capability->n_leases == 0 || capability->are_leases_over)
        return;
    uint32_t above = share_above(authority, slot);
    undo_note_row(authority, ROWS_CAPABILITIES, slot); /* it loses its parent */
    capability->are_leases_over = true;
    capability->heights.released = authority->undo->height;
    capability->releaser = *releaser;
    capability->n_made_at_release = authority->n_capabilities_made;
    capability_put(authority, slot);
    give_back(authority, above, capability->n_leases, capability->n_kept + capability->is_kept);
    capability->is_kept = false;
    /* One round over all slots, from wherever an earlier search has come to. */
    authority->cleanup.n_left = authority->lease_table.capacity;
}

uint32_t share_find_released(const struct authority *authority, uint32_t payer)
{
    for (uint32_t at = payer; at != SLOT_NONE; at = share_above(authority, at)) {
        if (authority->capabilities[at].are_leases_over)
            return at;
    }
    return SLOT_NONE;
}

/* Places for capabilities, each with one for an actor. Actors that hold nothing live any more are
 * here a little longer, and only in the way of new ones. */
static uint32_t free_places(const struct authority *authority, bool is_new)
{
    const struct table *table = &authority->capability_table;
    uint32_t n_free = table->capacity - table->n + authority->n_ended;
    uint32_t n_taken =
        is_new && authority->n_actors > authority->n_live ? authority->n_actors : authority->n_live;
    uint32_t n_actors_free = less(authority->limits.actors, n_taken);

    return n_actors_free < n_free ? n_actors_free : n_free;
}

uint32_t share_find_full_of_actors(const struct authority *authority, uint32_t slot, bool is_new)
{
    uint32_t n_free = free_places(authority, is_new), at = slot;

    while (at != SLOT_NONE && !is_full(authority, SHARE_OF_PLACES, at, n_free, 0))
        at = authority->capabilities[at].parent;
    if (at != SLOT_NONE)
        authority->search_hints[slot].of_places = at + 1;
    return at;
}

bool share_is_still_full_of_actors(const struct authority *authority, uint32_t slot, bool is_new)
{
    uint32_t known = authority->search_hints[slot].of_places;

    return known != 0 &&
           is_full(authority, SHARE_OF_PLACES, known - 1, free_places(authority, is_new), 0);
}

void share_take_actor(struct authority *authority, uint32_t parent)
{
    const struct capability *all = authority->capabilities;

    for (uint32_t at = parent; at != SLOT_NONE; at = all[at].parent)
        set_places(authority, at, all[at].n_below + 1, all[at].n_kept);
}

void share_give_back_actors(struct authority *authority, uint32_t slot)
{
    const struct capability *all = authority->capabilities;
    uint32_t n = 1 + all[slot].n_below;

    /* Below an ended one, those above have their room back already. */
    for (uint32_t at = all[slot].parent; at != SLOT_NONE && all[at].state == CAPABILITY_LIVE;
         at = all[at].parent) {
        MUST(all[at].n_below >= n);
        set_places(authority, at, all[at].n_below - n, all[at].n_kept);
    }
}
