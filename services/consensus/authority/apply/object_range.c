#include "services/consensus/authority/apply/object_range.h"

#include <string.h>

#include "services/consensus/authority/apply/leased_object.h"
#include "services/consensus/authority/object/object.h"
#include "services/consensus/authority/object/object_change.h"

static void begin(struct name_cursor *cursor, const struct act *act, const struct name_range *range)
{
    const struct objects *objects = &act->authority->objects;

    name_cursor_begin(cursor, &objects->order, objects->roots[act->space], range);
}

/* ---- tests ---- */

/* Reads no more of the value than the operand has paid for. */
static int compare_value(const struct objects *objects, const struct object *object,
                         struct span operand)
{
    uint32_t size = object->size <= operand.size ? object->size : (uint32_t)operand.size + 1;

    return span_cmp(object_cells_read(&objects->cells, object->first_cell, size, objects->scratch),
                    operand);
}

static int order_of(const struct authority *authority, uint32_t slot,
                    const struct object_edit *edit)
{
    const struct object *object = &authority->objects.all[slot];

    switch (edit->property) {
    case OBJECT_REVISION:
        return u64_cmp(object->revision, edit->number);
    case OBJECT_CREATED:
        return u64_cmp(object->created, edit->number);
    case OBJECT_CHANGES:
        return u64_cmp(object->n_changes, edit->number);
    case OBJECT_VALUE:
        return compare_value(&authority->objects, object, edit->value);
    case OBJECT_LEASE:
        break;
    }
    return span_cmp(object_lease(authority, slot), edit->lease);
}

static bool holds(const struct authority *authority, uint32_t slot, const struct object_edit *edit)
{
    if (edit->action == OBJECT_EXPECT_RANGE)
        return authority->objects.all[slot].revision <= edit->if_revision;
    if (slot != SLOT_NONE)
        return object_relation_holds(edit->relation, order_of(authority, slot, edit));
    return edit->property != OBJECT_VALUE &&
           object_relation_holds(edit->relation, edit->number > 0 || edit->lease.size > 0 ? -1 : 0);
}

static enum outcome applied_if(bool is_true)
{
    return is_true ? OUTCOME_APPLIED : OUTCOME_REVISION_MISMATCH;
}

enum outcome object_range_test(const struct act *act, const struct object_edit *edit)
{
    const struct authority *authority = act->authority;
    const struct name_range range = {edit->name, edit->to};
    bool is_compare = edit->action == OBJECT_COMPARE;
    struct name_cursor cursor;
    uint32_t n = 0;

    if (!object_edit_has_range(edit))
        return applied_if(holds(authority, object_find(authority, act->space, edit->name), edit));
    begin(&cursor, act, &range);
    for (uint32_t slot; (slot = name_cursor_next(&cursor)) != SLOT_NONE;) {
        if (++n > edit->count)
            return is_compare ? OUTCOME_OBJECT_RANGE_EXCEEDED : OUTCOME_REVISION_MISMATCH;
        if (!holds(authority, slot, edit))
            return OUTCOME_REVISION_MISMATCH;
    }
    return applied_if(is_compare ? n > 0 || holds(authority, SLOT_NONE, edit) : n == edit->count);
}

/* ---- deletes ---- */

enum outcome object_range_check_delete(const struct act *act, const struct object_edit *edit)
{
    const struct name_range range = {edit->name, edit->to};
    struct name_cursor cursor;
    uint32_t n = 0;

    begin(&cursor, act, &range);
    for (uint32_t slot; (slot = name_cursor_next(&cursor)) != SLOT_NONE;) {
        n += object_name_weight(object_name(act->authority, slot).size);
        if (n > edit->count)
            return OUTCOME_OBJECT_RANGE_EXCEEDED;
        if (act->authority->objects.all[slot].is_typed)
            return OUTCOME_OBJECT_TYPED;
        if (!object_is_open_to(act, slot))
            return OUTCOME_LEASE_NOT_HOLDER;
    }
    return OUTCOME_APPLIED;
}

void object_ranges_add(struct object_ranges *ranges, const struct object_edit *edit)
{
    uint32_t at = ranges->n++;

    for (; at > 0 && span_cmp(ranges->list[at - 1].from, edit->name) > 0; at--)
        ranges->list[at] = ranges->list[at - 1];
    ranges->list[at] = (struct name_range){edit->name, edit->to};
}

bool object_ranges_have(const struct object_ranges *ranges, struct span name)
{
    for (uint32_t i = 0; i < ranges->n; i++)
        if (name_range_has(&ranges->list[i], name))
            return true;
    return false;
}

/* Keeps of each range only what no earlier one covers. */
static void make_disjoint(const struct object_ranges *ranges, struct object_ranges *ret_disjoint)
{
    struct span covered = span_of(nullptr, 0); /* the end of the earlier ranges */

    ret_disjoint->n = 0;
    for (uint32_t i = 0; i < ranges->n; i++) {
        struct name_range rest = ranges->list[i];
        if (span_cmp(covered, rest.from) > 0)
            rest.from = covered;
        if (rest.to.size > 0 && span_cmp(rest.from, rest.to) >= 0)
            continue;
        ret_disjoint->list[ret_disjoint->n++] = rest;
        if (rest.to.size == 0)
            break;
        covered = rest.to;
    }
}

void object_ranges_set_counted(const struct act *act, const struct object_ranges *ranges,
                               bool is_counted)
{
    UNCLEARED struct object_ranges disjoint;
    struct name_cursor cursor;

    make_disjoint(ranges, &disjoint);
    for (uint32_t i = 0; i < disjoint.n; i++) {
        begin(&cursor, act, &disjoint.list[i]);
        for (uint32_t slot; (slot = name_cursor_next(&cursor)) != SLOT_NONE;)
            object_set_counted(act->authority, slot, is_counted);
    }
}

uint32_t object_ranges_count_records(const struct act *act, const struct object_ranges *ranges)
{
    const struct objects *objects = &act->authority->objects;
    UNCLEARED struct object_ranges disjoint;
    uint32_t n_records = 0;

    make_disjoint(ranges, &disjoint);
    for (uint32_t i = 0; i < disjoint.n; i++) {
        uint32_t n =
            name_order_count(&objects->order, objects->roots[act->space], &disjoint.list[i]);
        n_records += (n + SMALL_WRITES_MAX - 1) / SMALL_WRITES_MAX;
    }
    return n_records;
}

/* One record's worth, which released clients can read as one item. False: the range is empty. */
static bool delete_some(const struct act *act, const struct name_range *range)
{
    struct authority *authority = act->authority;
    uint8_t *names = authority->objects.scratch;
    uint32_t slots[SMALL_WRITES_MAX], n = 0;
    struct name_cursor cursor;
    size_t size = 0;

    begin(&cursor, act, range);
    while (n < SMALL_WRITES_MAX && (slots[n] = name_cursor_next(&cursor)) != SLOT_NONE) {
        const struct span name = object_name(authority, slots[n++]);
        memcpy(names + size, name.data, name.size);
        size += name.size;
        names[size++] = ' ';
    }
    if (n == 0)
        return false;
    const union event_payload payload = {.ObjectsRemoved = {.names = span_of(names, size - 1)}};
    authority_derive(authority, act->derived, act->space, EVENT_ObjectsRemoved, &payload);
    for (uint32_t i = 0; i < n; i++)
        object_delete(act, slots[i]);
    return true;
}

void object_ranges_delete(const struct act *act, const struct object_ranges *ranges)
{
    for (uint32_t i = 0; i < ranges->n; i++)
        while (delete_some(act, &ranges->list[i]))
            continue;
}
