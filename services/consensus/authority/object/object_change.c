#include "services/consensus/authority/object/object_change.h"

#include "common/pure/base/must.h"
#include "common/pure/base/hash.h"
#include "services/consensus/authority/lookup/lease.h"
#include "services/consensus/authority/object/lock_link.h"
#include "services/consensus/authority/object/object_lease.h"
#include "services/consensus/authority/object/object_share.h"
#include "services/consensus/authority/object/object_undo.h"
#include "services/consensus/authority/state/token.h"
#include "services/consensus/authority/object/typed.h"
#include "services/consensus/authority/history/undo_log.h"
#include "services/consensus/authority/object/object_party.h"

/* ---- the parts of an entry ---- */

static void put(struct authority *authority, uint32_t slot)
{
    const struct object *object = &authority->objects.all[slot];
    uint8_t bytes[128];
    struct writer writer = writer_of(bytes, sizeof(bytes));

    writer_u64(&writer, object->revision);
    writer_u64(&writer, object->created);
    writer_u64(&writer, object->n_changes);
    writer_bin(&writer, hash_span(&object->digest));
    writer_u64(&writer, object->payers.slots[object->payers.n - 1]);
    writer_u64(&writer, object->payers.n_made);
    if (object->lease_size > 0)
        writer_bin(&writer, hash_span(&object->lease_id));
    authority_put(authority, &authority->objects.table.keys[slot], &writer);
}

static void add_names(struct authority *authority, uint32_t slot, struct span name,
                      struct span lease)
{
    struct objects *objects = &authority->objects;
    const struct span parts[] = {name, lease};

    objects->order.nodes[slot].offset = names_add(&objects->names, parts, N_ELEMENTS(parts));
    objects->order.nodes[slot].size = (uint32_t)name.size;
    objects->all[slot].lease_size = (uint16_t)lease.size;
}

static void remove_names(struct authority *authority, uint32_t slot)
{
    struct objects *objects = &authority->objects;
    const struct name_node *node = &objects->order.nodes[slot];

    names_remove(&objects->names, node->offset, node->size + objects->all[slot].lease_size);
}

/* The store has one line for each slot, so the old texts go first. */
static void rename_lease(struct authority *authority, uint32_t slot, struct span resource)
{
    UNCLEARED uint8_t bytes[OBJECT_NAME_MAX];
    const struct span name = object_name(authority, slot);

    memcpy(bytes, name.data, name.size);
    remove_names(authority, slot);
    add_names(authority, slot, span_of(bytes, name.size), resource);
}

static void set_lease(struct authority *authority, uint32_t slot, uint32_t lease)
{
    const struct span resource = lease != SLOT_NONE
                                     ? lease_resource(authority, &authority->leases[lease])
                                     : span_of(nullptr, 0);

    object_lease_leave(authority, slot);
    if (!span_eq(resource, object_lease(authority, slot)))
        rename_lease(authority, slot, resource);
    if (lease == SLOT_NONE)
        return;
    authority->objects.all[slot].lease_id = authority->leases[lease].id;
    object_lease_join(authority, slot, lease);
}

static void set_value(struct objects *objects, struct object *object, struct span value)
{
    object->first_cell = object_cells_add(&objects->cells, value);
    object->size = (uint32_t)value.size;
    object->digest = hash_bytes(value);
}

static struct object_charge charge_of(const struct authority *authority, uint32_t slot)
{
    if (slot == SLOT_NONE)
        return (struct object_charge){.n_cells = 0};

    const struct object *object = &authority->objects.all[slot];
    return (struct object_charge){object_cells_of(object_name(authority, slot).size, object->size),
                                  object->payers};
}

void object_store(struct authority *authority, uint32_t slot, struct span name, struct span lease,
                  struct span value)
{
    struct objects *objects = &authority->objects;
    const struct object_charge none = {.n_cells = 0};

    add_names(authority, slot, name, lease);
    set_value(objects, &objects->all[slot], value);
    const struct object_charge charge = charge_of(authority, slot);
    object_share_move(authority, &none, &charge);
}

/* ---- changes whose room is accounted for ---- */

static uint32_t create(const struct act *act, const struct object_plan *plan,
                       const struct object_payers *payers)
{
    struct authority *authority = act->authority;
    struct objects *objects = &authority->objects;
    uint32_t slot = table_add(&objects->table, &plan->key);

    MUST(slot != SLOT_NONE && !plan->keeps_value);
    objects->all[slot] = (struct object){.created = object_revision(authority, act->number),
                                         .first_cell = SLOT_NONE,
                                         .space = (uint8_t)act->space,
                                         .payers = *payers};
    add_names(authority, slot, plan->name, span_of(nullptr, 0));
    name_order_insert(&objects->order, &objects->roots[act->space], slot);
    undo_note_object(authority, slot, UNDO_CREATED);
    return slot;
}

static void write_value(const struct act *act, struct object_plan *plan,
                        const struct object_payers *payers)
{
    struct authority *authority = act->authority;
    struct objects *objects = &authority->objects;

    if (plan->slot == SLOT_NONE)
        plan->slot = create(act, plan, payers);
    else
        undo_note_object(authority, plan->slot, plan->keeps_value ? UNDO_TOUCHED : UNDO_REPLACED);

    struct object *object = &objects->all[plan->slot];
    object->revision = object_revision(authority, act->number);
    object->n_changes++;
    object->payers = *payers;
    object->has_author &= object->is_typed;
    if ((authority->spaces_of_t0 >> act->space & 1) != 0 && !object->is_typed)
        object_party_note_author(act, plan->slot);
    if (!plan->keeps_value)
        set_value(objects, object, plan->value);
    if (object->role != LOCK_NONE &&
        (plan->lease == SLOT_NONE ||
         !hash_eq(&object->lease_id, &authority->leases[plan->lease].id)))
        lock_link_on_removal(act, plan->slot);
    set_lease(authority, plan->slot, plan->lease);
    put(authority, plan->slot);
}

static void drop(struct authority *authority, uint32_t slot)
{
    struct objects *objects = &authority->objects;
    const struct object *object = &objects->all[slot];

    undo_note_object(authority, slot, UNDO_REMOVED);
    if (object->is_typed)
        typed_forget(authority, slot);
    if (object->role != LOCK_NONE)
        lock_link_on_end(authority, slot);
    object_lease_leave(authority, slot);
    name_order_remove(&objects->order, &objects->roots[object->space], slot);
    remove_names(authority, slot);
    authority_remove(authority, &objects->table.keys[slot]);
    table_remove(&objects->table, slot);
}

/* ---- all or nothing ---- */

struct move {
    struct object_plan *plan;
    struct object_charge from, to;
};

static uint32_t cells_after(const struct object_plan *plan, const struct object_charge *now)
{
    if (plan->is_delete)
        return 0;
    return plan->keeps_value ? now->n_cells : object_cells_of(plan->name.size, plan->value.size);
}

/* Plans that free room come first, so that the others can use it. */
static void order_moves(const struct authority *authority, struct object_plan *plans, uint32_t n,
                        struct move *ret_moves)
{
    uint32_t first = 0, end = n;

    for (uint32_t i = 0; i < n; i++) {
        struct move move = {.plan = &plans[i], .from = charge_of(authority, plans[i].slot)};
        move.to.n_cells = cells_after(&plans[i], &move.from);
        ret_moves[move.to.n_cells <= move.from.n_cells ? first++ : --end] = move;
    }
}

/* Objects that leave a lease in the same event are not counted off. */
static bool is_lease_full(const struct authority *authority, const struct object_plan *plans,
                          uint32_t n, uint32_t lease)
{
    const struct objects *objects = &authority->objects;
    uint32_t n_after = objects->of_lease[lease].n;

    for (uint32_t i = 0; i < n; i++)
        n_after += plans[i].lease == lease &&
                   (plans[i].slot == SLOT_NONE ||
                    !hash_eq(&objects->all[plans[i].slot].lease_id, &authority->leases[lease].id));
    return n_after > OBJECTS_OF_LEASE_MAX;
}

static void give_room_back(struct authority *authority, const struct move *moves, uint32_t n)
{
    for (; n > 0; n--)
        object_share_move(authority, &moves[n - 1].to, &moves[n - 1].from);
}

static enum outcome take_room(struct authority *authority, struct object_plan *plans, uint32_t n,
                              struct move *ret_moves)
{
    MUST(n <= OBJECT_WRITES_MAX);
    for (uint32_t i = 0; i < n; i++)
        if (plans[i].lease != SLOT_NONE && is_lease_full(authority, plans, n, plans[i].lease))
            return OUTCOME_OBJECT_LEASE_FULL;
    order_moves(authority, plans, n, ret_moves);
    for (uint32_t i = 0; i < n; i++) {
        struct move *move = &ret_moves[i];
        enum outcome outcome =
            move->plan->is_delete
                ? OUTCOME_APPLIED
                : object_share_choose(authority, move->plan->need, &move->from, &move->to);
        if (outcome != OUTCOME_APPLIED) {
            give_room_back(authority, ret_moves, i);
            return outcome;
        }
        object_share_move(authority, &move->from, &move->to);
    }
    return OUTCOME_APPLIED;
}

enum outcome object_check_room(struct authority *authority, struct object_plan *plans, uint32_t n)
{
    UNCLEARED struct move moves[OBJECT_WRITES_MAX];
    const enum outcome outcome = take_room(authority, plans, n, moves);

    if (outcome == OUTCOME_APPLIED)
        give_room_back(authority, moves, n);
    return outcome;
}

void object_set_counted(struct authority *authority, uint32_t slot, bool is_counted)
{
    const struct object_charge charge = charge_of(authority, slot), none = {.n_cells = 0};
    const struct hash *lease_id = &authority->objects.all[slot].lease_id;
    const uint32_t lease = hash_is_zero(lease_id) ? SLOT_NONE : lease_find_id(authority, lease_id);

    object_share_move(authority, is_counted ? &none : &charge, is_counted ? &charge : &none);
    if (lease != SLOT_NONE && is_counted)
        authority->objects.of_lease[lease].n++;
    else if (lease != SLOT_NONE)
        authority->objects.of_lease[lease].n--;
}

enum outcome object_apply(const struct act *act, struct object_plan *plans, uint32_t n)
{
    struct authority *authority = act->authority;
    UNCLEARED struct move moves[OBJECT_WRITES_MAX];
    const enum outcome outcome = take_room(authority, plans, n, moves);

    for (uint32_t i = 0; i < n && outcome == OUTCOME_APPLIED; i++) {
        struct object_plan *plan = moves[i].plan;
        if (!plan->is_delete) {
            write_value(act, plan, &moves[i].to.payers);
        } else if (plan->slot != SLOT_NONE) {
            lock_link_on_removal(act, plan->slot);
            drop(authority, plan->slot);
        }
    }
    return outcome;
}

/* ---- changes that need no room ---- */

void object_delete(const struct act *act, uint32_t slot)
{
    lock_link_on_removal(act, slot);
    object_remove(act->authority, slot);
}

void object_touch(struct authority *authority, uint32_t slot, uint64_t revision, bool leaves_lease)
{
    struct object *object = &authority->objects.all[slot];

    undo_note_object(authority, slot, UNDO_TOUCHED);
    object->revision = revision;
    object->n_changes++;
    if (leaves_lease)
        set_lease(authority, slot, SLOT_NONE);
    put(authority, slot);
}

void object_remove(struct authority *authority, uint32_t slot)
{
    const struct object_charge charge = charge_of(authority, slot), none = {.n_cells = 0};

    object_share_move(authority, &charge, &none);
    drop(authority, slot);
}

void object_expire(struct authority *authority, struct derived *derived, uint32_t slot)
{
    const struct object *object = &authority->objects.all[slot];
    const union event_payload payload = {.ObjectExpired = {.name = object_name(authority, slot),
                                                           .lease = object_lease(authority, slot),
                                                           .lease_id = object->lease_id}};

    /* The two payloads have the same layout. */
    authority_derive(authority, derived, object->space,
                     payload.ObjectExpired.name.size > SMALL_NAME_MAX ? EVENT_ObjectsRemoved
                                                                      : EVENT_ObjectExpired,
                     &payload);
    object_remove(authority, slot);
}
