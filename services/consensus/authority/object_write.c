#include "services/consensus/authority/object_write.h"

#include "common/pure/governance/rules.h"
#include "services/consensus/authority/type.h"

/* An event on its way through the checks. */
struct writing {
    struct object_edits edits;
    struct capability_need needs[OBJECT_EDITS_MAX]; /* by edit */
    uint32_t n_plans;
    struct object_plan plans[OBJECT_WRITES_MAX];
};

/* The longest prefix that all names in the range share. */
static struct span prefix_of_range(const struct object_edit *edit)
{
    const struct span from = edit->name, to = edit->to;
    size_t n = 0;

    if (to.size > 0 && object_name_cmp(to, from) <= 0)
        return from;
    while (n < from.size && n < to.size && from.data[n] == to.data[n])
        n++;
    /* "a/" up to "a0" is all of the prefix "a/", and "a~" up to "b" is all of "a~". */
    bool ends_prefix = n < from.size && to.size == n + 1 && to.data[n] == from.data[n] + 1;
    for (n += ends_prefix; (ends_prefix || to.size == 0) && n < from.size && from.data[n] == '~';)
        n++;
    /* An empty resource would fit any prefix. No prefix begins with a NUL. */
    return n > 0 ? span_of(from.data, n) : span_of("", 1);
}

static bool has_rights(const struct act *act, struct writing *writing, bool checks_ranges)
{
    for (uint32_t i = 0; i < writing->edits.n; i++) {
        const struct object_edit *edit = &writing->edits.list[i];
        bool is_range = checks_ranges && edit->action == OBJECT_EXPECT_RANGE;
        writing->needs[i] =
            (struct capability_need){.actor = act->actor,
                                     .space = act->space,
                                     .type = EVENT_ObjectsChanged,
                                     .resource = is_range ? prefix_of_range(edit) : edit->name,
                                     .time_ms = act->time_ms};
        if (!capability_allows(act->authority, &writing->needs[i]))
            return false;
    }
    return true;
}

bool object_write_is_allowed(const struct act *act)
{
    UNCLEARED struct writing writing;

    object_edits_reopen(act->payload->ObjectsChanged.changes, &writing.edits);
    return has_rights(act, &writing, true);
}

/* A retired type may have no step that deletes its objects. */
static bool writes_typed(const struct act *act, const struct object_edits *edits)
{
    for (const struct object_edit *edit = edits->list; edit < edits->list + edits->n; edit++) {
        const struct type *type =
            object_edit_writes(edit) ? type_find(act->authority, act->space, edit->name) : NULL;
        if (type != NULL &&
            (edit->action != OBJECT_DELETE || !definition_is_retired(type->newest->definition)))
            return true;
    }
    return false;
}

static bool range_holds(const struct act *act, const struct object_edit *edit)
{
    const struct objects *objects = &act->authority->objects;
    const struct name_range range = {edit->name, edit->to};
    struct name_cursor cursor;
    uint32_t n = 0;

    name_cursor_begin(&cursor, &objects->order, objects->roots[act->space], &range);
    for (uint32_t slot; (slot = name_cursor_next(&cursor)) != SLOT_NONE;)
        if (++n > edit->count || objects->all[slot].revision > edit->if_revision)
            return false;
    return n == edit->count;
}

/* Checks the expectations, and makes a plan of each write. */
static bool plan_writes(const struct act *act, struct writing *writing)
{
    const struct authority *authority = act->authority;

    writing->n_plans = 0;
    for (uint32_t i = 0; i < writing->edits.n; i++) {
        const struct object_edit *edit = &writing->edits.list[i];
        if (edit->action == OBJECT_EXPECT_RANGE) {
            if (!range_holds(act, edit))
                return false;
            continue;
        }
        struct object_plan plan = object_plan_of(authority, act->space, edit->name);
        uint64_t revision = plan.slot != SLOT_NONE ? authority->objects.all[plan.slot].revision : 0;
        if (edit->has_if_revision && revision != edit->if_revision)
            return false;
        plan.is_delete = edit->action == OBJECT_DELETE;
        plan.value = edit->value;
        plan.need = &writing->needs[i];
        if (object_edit_writes(edit))
            writing->plans[writing->n_plans++] = plan;
    }
    return true;
}

static enum outcome find_leases(const struct act *act, struct writing *writing)
{
    struct object_plan *plan = writing->plans;
    enum outcome outcome = OUTCOME_APPLIED;

    for (uint32_t i = 0; i < writing->edits.n && outcome == OUTCOME_APPLIED; i++) {
        const struct object_edit *edit = &writing->edits.list[i];
        if (!object_edit_writes(edit))
            continue;
        if (edit->lease.size > 0)
            outcome = object_find_lease(act, edit->lease, &edit->lease_id, &plan->lease);
        if (outcome == OUTCOME_APPLIED && plan->slot != SLOT_NONE &&
            !object_is_open_to(act, plan->slot))
            outcome = OUTCOME_LEASE_NOT_HOLDER;
        plan++;
    }
    return outcome;
}

void object_recall(const struct authority *authority, const struct object_plan *plans, uint32_t n,
                   struct object_history *ret_history)
{
    const struct object *all = authority->objects.all;

    ret_history->n = n;
    for (uint32_t i = 0; i < n; i++) {
        uint32_t slot = plans[i].slot;
        ret_history->list[i] = slot != SLOT_NONE
                                   ? (struct object_past){all[slot].created, all[slot].n_changes}
                                   : (struct object_past){0, 0};
    }
}

void object_note_history(const struct act *act, const struct object_history *history)
{
    UNCLEARED uint8_t bytes[OBJECT_HISTORY_BYTES_MAX];
    UNCLEARED union event_payload payload;
    bool has_found = false;

    for (uint32_t i = 0; i < history->n; i++)
        has_found |= history->list[i].created != 0;
    if (!has_found)
        return;
    payload.ObjectsReplaced.history = span_of(bytes, object_history_encode(history, bytes));
    authority_derive(act->authority, act->derived, act->space, EVENT_ObjectsReplaced, &payload);
}

enum outcome object_write(const struct act *act)
{
    const struct payload_ObjectsChanged *asked = &act->payload->ObjectsChanged;
    UNCLEARED struct writing writing;
    UNCLEARED struct object_history history;

    object_edits_reopen(asked->changes, &writing.edits);
    if (!has_rights(act, &writing, act->authority->rules >= RULES_TENANTS))
        return OUTCOME_NO_RIGHT;
    if (writes_typed(act, &writing.edits))
        return OUTCOME_OBJECT_TYPED;
    if (asked->before_ms != 0 && act->time_ms >= asked->before_ms)
        return OUTCOME_OBJECT_TOO_LATE;
    if (!plan_writes(act, &writing))
        return OUTCOME_REVISION_MISMATCH;
    enum outcome outcome = find_leases(act, &writing);
    if (outcome != OUTCOME_APPLIED)
        return outcome;
    object_recall(act->authority, writing.plans, writing.n_plans, &history);
    outcome = object_apply(act, writing.plans, writing.n_plans);
    if (outcome == OUTCOME_APPLIED)
        object_note_history(act, &history);
    return outcome;
}
