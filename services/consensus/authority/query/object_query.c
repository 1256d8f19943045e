#include "services/consensus/authority/query/object_query.h"

#include "common/pure/base/must.h"
#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/lookup/capability.h"
#include "services/consensus/authority/lookup/lease.h"
#include "services/consensus/authority/object/object.h"
#include "services/consensus/authority/object/object_lease.h"
#include "services/consensus/authority/object/object_share.h"
#include "services/consensus/authority/query/row_walk.h"
#include "services/consensus/authority/lookup/share.h"
#include "services/consensus/authority/state/token.h"
#include "services/consensus/authority/history/undo_log.h"
#include "services/consensus/authority/history/undo_store.h"
#include "services/consensus/authority/object/typed.h"

/* Marks a pick that is the number of an undo entry. */
#define IS_UNDONE (UINT32_C(1) << 31)

/* Does the range hold a name with this prefix? */
static bool meets_prefix(const struct name_range *range, struct span prefix)
{
    size_t size = range->from.size < prefix.size ? range->from.size : prefix.size;

    return name_range_has(range, prefix) || span_eq(span_of(range->from.data, size), prefix);
}

bool authority_remembers_objects(const struct authority *authority,
                                 const struct object_search *search, uint64_t present)
{
    const struct undo_store *store = &authority->objects.undo->store;
    uint32_t space = authority_space(authority, search->space);
    struct span lost;

    for (const struct undo_loss *loss = store->losses; loss < store->losses + UNDO_LOSSES; loss++)
        if (loss->space == space && undo_loss_prefix(loss, search->height, &lost) &&
            meets_prefix(&search->range, lost))
            return false;
    return authority_remembers(authority, search->height, present) &&
           (search->height == present || search->height >= store->complete_from);
}

static const struct undo_entry *entry_of_pick(const struct object_walk *walk, uint32_t pick)
{
    return undo_entry_above(&walk->authority->objects.undo->store, walk->search.height,
                            pick ^ IS_UNDONE);
}

static struct reader reader_of_pick(const struct object_walk *walk, uint32_t pick)
{
    return reader_of(undo_bytes(&walk->authority->objects.undo->store, entry_of_pick(walk, pick)));
}

/* A fact begins with its name. */
static struct span name_of_pick(const struct object_walk *walk, uint32_t pick)
{
    if ((pick & IS_UNDONE) == 0)
        return object_name(walk->authority, pick);

    struct reader reader = reader_of_pick(walk, pick);
    return reader_bin(&reader, OBJECT_NAME_MAX);
}

/* Without its value, if that is in cells. */
static struct object_fact undone_fact(const struct object_walk *walk, uint32_t pick)
{
    struct reader reader = reader_of_pick(walk, pick);
    struct object_fact fact;

    MUST(object_fact_read(&reader, &fact));
    return fact;
}

static struct object_fact fact_of_pick(struct object_walk *walk, uint32_t pick)
{
    if ((pick & IS_UNDONE) == 0)
        return object_fact_at(walk->authority, pick,
                              walk->search.omits_values ? nullptr : walk->value);
    const struct undo_entry *entry = entry_of_pick(walk, pick);
    struct object_fact fact = undone_fact(walk, pick);
    if (walk->search.omits_values)
        fact.value = span_of(nullptr, 0);
    else if (fact.omits_value)
        fact.value = object_cells_read(&walk->authority->objects.cells, entry->slot,
                                       entry->value_size, walk->value);
    fact.omits_value = walk->search.omits_values;
    return fact;
}

/* Keeps it if it is among the first by name. */
static void add_pick(struct object_walk *walk, uint32_t pick, struct span name)
{
    uint32_t low = 0, high = walk->n_picks;

    if (high == OBJECT_WALK_MAX) {
        if (span_cmp(name, name_of_pick(walk, walk->picks[--high])) > 0)
            return;
        walk->n_picks--;
    }
    while (low < high) {
        uint32_t middle = (low + high) / 2;
        if (span_cmp(name_of_pick(walk, walk->picks[middle]), name) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    memmove(&walk->picks[low + 1], &walk->picks[low], (walk->n_picks++ - low) * sizeof(pick));
    walk->picks[low] = pick;
}

/* Of all that were noted for a name since the height, only the first is not newer than that. */
static void pick_undone(struct object_walk *walk)
{
    const struct object_search *search = &walk->search;
    const struct undo_store *store = &walk->authority->objects.undo->store;
    const bool is_of_lease = search->lease.size > 0;
    const struct undo_entry *entry;

    for (uint32_t i = 0; (entry = undo_entry_above(store, search->height, i)) != nullptr; i++) {
        if (entry->space != walk->space)
            continue;
        const struct span name = name_of_pick(walk, i | IS_UNDONE);
        if (!name_range_has(&search->range, name))
            continue;
        if (!is_of_lease)
            walk->count +=
                (uint64_t)((entry->change == UNDO_REMOVED) - (entry->change == UNDO_CREATED));
        if (entry->change == UNDO_CREATED || entry->reference > walk->revision ||
            (is_of_lease && !span_eq(undone_fact(walk, i | IS_UNDONE).lease, search->lease)))
            continue;
        walk->count += is_of_lease;
        add_pick(walk, i | IS_UNDONE, name);
    }
}

static void pick_ring(struct object_walk *walk, uint32_t lease)
{
    const struct authority *authority = walk->authority;
    const struct objects *objects = &authority->objects;
    uint32_t first = object_lease_first(authority, lease);

    for (uint32_t at = first; at != SLOT_NONE; at = ring_next(objects->on_lease, first, at)) {
        const struct span name = object_name(authority, at);
        if (objects->all[at].space != walk->space || objects->all[at].revision > walk->revision ||
            !span_eq(object_lease(authority, at), walk->search.lease) ||
            !name_range_has(&walk->search.range, name))
            continue;
        walk->count++;
        add_pick(walk, at, name);
    }
}

/* Each object that it skips has an undo entry, so their number is bounded. */
static void advance(struct object_walk *walk)
{
    const struct object *all = walk->authority->objects.all;

    do
        walk->ahead = name_cursor_next(&walk->cursor);
    while (walk->ahead != SLOT_NONE && all[walk->ahead].revision > walk->revision);
}

void object_walk_begin(struct object_walk *walk, const struct authority *authority,
                       const struct object_search *search)
{
    const struct objects *objects = &authority->objects;

    walk->authority = authority;
    walk->search = *search;
    walk->space = authority_space(authority, search->space);
    walk->revision = token_of(authority, search->n_records);
    walk->n_left = OBJECT_WALK_MAX;
    walk->count = walk->n_picks = walk->n_picks_given = 0;
    walk->ahead = SLOT_NONE;
    if (search->lease.size == 0) {
        uint32_t root = objects->roots[walk->space];
        walk->count = name_order_count(&objects->order, root, &search->range);
        name_cursor_begin(&walk->cursor, &objects->order, root, &search->range);
        advance(walk);
    } else {
        uint32_t lease = lease_find(authority, walk->space, search->lease);
        if (lease != SLOT_NONE)
            pick_ring(walk, lease);
        pick_ring(walk, SLOT_NONE);
    }
    pick_undone(walk);
}

bool object_walk_next(struct object_walk *walk, struct object_fact *ret_fact)
{
    bool has_pick = walk->n_picks_given < walk->n_picks;
    uint32_t pick = walk->ahead;

    if (walk->n_left == 0 || (!has_pick && pick == SLOT_NONE))
        return false;
    walk->n_left--;
    if (has_pick &&
        (pick == SLOT_NONE || span_cmp(name_of_pick(walk, walk->picks[walk->n_picks_given]),
                                       name_of_pick(walk, pick)) < 0))
        pick = walk->picks[walk->n_picks_given++];
    else
        advance(walk);
    *ret_fact = fact_of_pick(walk, pick);
    return true;
}

bool authority_find_object(const struct authority *authority, struct span space, struct span name,
                           uint8_t buffer[OBJECT_VALUE_MAX], struct object_fact *ret_fact)
{
    uint32_t at = authority_space(authority, space);
    uint32_t slot = at == SLOT_NONE ? SLOT_NONE : object_find(authority, at, name);
    if (slot == SLOT_NONE)
        return false;

    *ret_fact = object_fact_at(authority, slot, buffer);
    return true;
}

bool authority_find_full_object_share(const struct authority *authority,
                                      const struct authority_question *question,
                                      struct object_share_view *ret_share)
{
    const struct capability_need need = {.actor = actor_find(authority, &question->actor),
                                         .space = authority_space(authority, question->space),
                                         .type = question->type,
                                         .resource = question->resource,
                                         .time_ms = question->time_ms};
    enum share_table table = SHARE_OF_CELLS;
    uint32_t slot = need.actor == SLOT_NONE || need.space == SLOT_NONE
                        ? SLOT_NONE
                        : object_share_find_full(authority, &need, &table);
    if (slot == SLOT_NONE)
        return false;

    const struct capability *capability = &authority->capabilities[slot];
    *ret_share = (struct object_share_view){
        .id = capability_id(authority, capability),
        .depth = capability->depth,
        .limit = table == SHARE_OF_CELLS ? LIMIT_object_cells_max : LIMIT_objects_max,
        .used = table == SHARE_OF_CELLS ? capability->n_cells : capability->n_objects,
        .quota = OBJECT_CELLS_PER_LEASE * capability->leases_max,
    };
    return true;
}

struct joint_name authority_payer_of_object(const struct authority *authority, struct span space,
                                            struct span name)
{
    const uint32_t at = authority_space(authority, space);
    const uint32_t slot = at != SLOT_NONE ? object_find(authority, at, name) : SLOT_NONE;

    if (slot == SLOT_NONE)
        return (struct joint_name){""};
    const struct object *object = &authority->objects.all[slot];
    const uint32_t branch = object_share_branch(authority, &object->payers);
    if (branch != SLOT_NONE)
        return authority->capabilities[branch].member;
    return object->is_typed ? typed_at(authority, slot)->member : (struct joint_name){""};
}
