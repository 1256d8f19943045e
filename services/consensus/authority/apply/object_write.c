#include "services/consensus/authority/apply/object_write.h"

#include "common/pure/base/must.h"
#include "common/pure/etcd/etcd_name.h"
#include "common/pure/governance/rules.h"
#include "services/consensus/authority/apply/leased_object.h"
#include "services/consensus/authority/apply/lock_key.h"
#include "services/consensus/authority/lookup/member.h"
#include "services/consensus/authority/object/object_change.h"
#include "services/consensus/authority/apply/object_range.h"
#include "services/consensus/authority/type/type.h"

/* An event on its way through the checks. */
struct writing {
    enum event_type type;
    struct object_edits edits;
    struct capability_need needs[OBJECT_EDITS_MAX]; /* by edit */
    uint32_t n_plans;
    struct object_plan plans[OBJECT_WRITES_MAX];
    uint32_t edit_of_plan[OBJECT_WRITES_MAX];
    struct object_ranges ranges;
    struct lock_entries locks;
};

/* The longest prefix that all names in the range share. */
static struct span prefix_of_range(const struct object_edit *edit)
{
    const struct span from = edit->name, to = edit->to;
    size_t n = 0;

    if (to.size > 0 && span_cmp(to, from) <= 0)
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
        bool is_range = checks_ranges && object_edit_has_range(edit);
        writing->needs[i] =
            (struct capability_need){.actor = act->actor,
                                     .space = act->space,
                                     .type = EVENT_ObjectsChanged,
                                     .resource = is_range ? prefix_of_range(edit) : edit->name,
                                     .time_ms = act->time_ms};
        if (edit->action == OBJECT_PUT && act_is_of_t0(act))
            return false; /* it frees what members have left behind, and no more */
        if (edit->action != OBJECT_SKIP && !capability_allows(act->authority, &writing->needs[i]))
            return false;
        if (!lock_key_is_allowed(act, edit))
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

/* A retired type may have no step that deletes its objects, and an expelled member no key. */
static bool writes_typed(const struct act *act, const struct object_edits *edits)
{
    for (const struct object_edit *edit = edits->list; edit < edits->list + edits->n; edit++) {
        const struct type *type =
            object_edit_writes(edit) ? type_find(act->authority, act->space, edit->name) : nullptr;
        if (type != nullptr && !act_is_of_t0(act) &&
            (edit->action != OBJECT_DELETE || !definition_is_retired(type->newest->definition)))
            return true;
    }
    return false;
}

/* Checks the edit's expectation, and makes a plan of a put or a delete. */
static enum outcome plan_name(const struct act *act, struct writing *writing, uint32_t i)
{
    const struct authority *authority = act->authority;
    const struct object_edit *edit = &writing->edits.list[i];
    struct object_plan plan = object_plan_of(authority, act->space, edit->name);
    uint64_t revision = plan.slot != SLOT_NONE ? authority->objects.all[plan.slot].revision : 0;

    if (edit->has_if_revision && revision != edit->if_revision)
        return OUTCOME_REVISION_MISMATCH;
    if (!object_edit_writes(edit))
        return OUTCOME_APPLIED;
    plan.is_delete = edit->action == OBJECT_DELETE;
    plan.value = edit->value;
    plan.need = &writing->needs[i];
    for (uint32_t k = 0; k < writing->n_plans; k++)
        if (hash_eq(&writing->plans[k].key, &plan.key))
            return plan.is_delete && writing->plans[k].is_delete ? OUTCOME_APPLIED
                                                                 : OUTCOME_OBJECT_WRITES_CLASH;
    if (writing->n_plans + writing->ranges.n == OBJECT_WRITES_MAX)
        return OUTCOME_OBJECT_WRITES_CLASH;
    writing->edit_of_plan[writing->n_plans] = i;
    writing->plans[writing->n_plans++] = plan;
    return OUTCOME_APPLIED;
}

static enum outcome plan_edit(const struct act *act, struct writing *writing, uint32_t i)
{
    const struct object_edit *edit = &writing->edits.list[i];

    switch (edit->action) {
    case OBJECT_EXPECT:
    case OBJECT_PUT:
    case OBJECT_DELETE:
        return plan_name(act, writing, i);
    case OBJECT_EXPECT_RANGE:
    case OBJECT_COMPARE:
        return object_range_test(act, edit);
    case OBJECT_DELETE_RANGE:
        if (writing->n_plans + writing->ranges.n == OBJECT_WRITES_MAX)
            return OUTCOME_OBJECT_WRITES_CLASH;
        object_ranges_add(&writing->ranges, edit);
        return object_range_check_delete(act, edit);
    case OBJECT_SKIP:
        break;
    }
    return OUTCOME_REVISION_MISMATCH; /* a skip is a compare that never holds */
}

static bool puts_into_deleted_range(const struct writing *writing)
{
    for (uint32_t i = 0; i < writing->n_plans; i++)
        if (!writing->plans[i].is_delete &&
            object_ranges_have(&writing->ranges, writing->plans[i].name))
            return true;
    return false;
}

static enum outcome plan_writes(const struct act *act, struct writing *writing)
{
    writing->n_plans = writing->ranges.n = 0;
    for (uint32_t i = 0; i < writing->edits.n; i++) {
        enum outcome outcome = plan_edit(act, writing, i);
        if (outcome == OUTCOME_REVISION_MISMATCH && writing->edits.list[i].skip > 0)
            i += (uint32_t)writing->edits.list[i].skip;
        else if (outcome != OUTCOME_APPLIED)
            return outcome;
    }
    return puts_into_deleted_range(writing) ? OUTCOME_OBJECT_WRITES_CLASH : OUTCOME_APPLIED;
}

/* All members' gateways write a prefix's compacted revision, and fetch it for their reads. So no
 * member may keep it for itself with a lease, or make it large. */
static bool abuses_compaction(const struct act *act, const struct object_edit *edit)
{
    return (edit->lease.size > 0 || edit->value.size > ETCD_COMPACTED_BYTES_MAX) &&
           member_space_is_joint(act->authority, act->space) &&
           act->authority->rules >= RULES_SHARED_NAMES && etcd_name_is_of_compaction(edit->name);
}

static enum outcome find_leases(const struct act *act, struct writing *writing)
{
    struct object_plan *plan = writing->plans;
    enum outcome outcome = OUTCOME_APPLIED;

    for (uint32_t i = 0; i < writing->n_plans && outcome == OUTCOME_APPLIED; i++) {
        const struct object_edit *edit = &writing->edits.list[writing->edit_of_plan[i]];
        if (abuses_compaction(act, edit))
            return OUTCOME_BAD_PAYLOAD;
        if (edit->lease.size > 0)
            outcome = object_find_lease(act, edit->lease, &edit->lease_id, &plan->lease);
        if (outcome == OUTCOME_APPLIED && plan->slot != SLOT_NONE &&
            !object_is_open_to(act, plan->slot))
            outcome = OUTCOME_LEASE_NOT_HOLDER;
        plan++;
    }
    return outcome;
}

/* What the plans find, before object_apply. */
static void object_recall(const struct authority *authority, const struct object_plan *plans,
                          uint32_t n, struct object_history *ret_history)
{
    const struct object *all = authority->objects.all;

    ret_history->n = n;
    ret_history->has_edits = false;
    for (uint32_t i = 0; i < n; i++) {
        uint32_t slot = plans[i].slot;
        ret_history->list[i] = slot != SLOT_NONE
                                   ? (struct object_past){all[slot].created, all[slot].n_changes, 0}
                                   : (struct object_past){0, 0, 0};
    }
}

/* Derives an ObjectsReplaced, unless they found nothing. Watches need it as the next record. */
static void object_note_history(const struct act *act, const struct object_history *history)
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

/* Records which edits ran, and deletes the ranges. */
static void settle(const struct act *act, const struct writing *writing,
                   struct object_history *history)
{
    UNCLEARED uint8_t bytes[OBJECT_HISTORY_BYTES_MAX];

    if (writing->type != EVENT_ObjectsTransacted) {
        object_note_history(act, history);
        return;
    }
    history->has_edits = true;
    for (uint32_t i = 0; i < history->n; i++)
        history->list[i].edit = writing->edit_of_plan[i];
    const union event_payload payload = {
        .ObjectsSettled = {.history = span_of(bytes, object_history_encode(history, bytes)),
                           .following = object_ranges_count_records(act, &writing->ranges)}};
    if (history->n > 0 || payload.ObjectsSettled.following > 0)
        authority_derive(act->authority, act->derived, act->space, EVENT_ObjectsSettled, &payload);
    object_ranges_delete(act, &writing->ranges);
}

static void set_deleted_counted(const struct act *act, const struct writing *writing,
                                bool is_counted)
{
    for (const struct object_plan *plan = writing->plans; plan < writing->plans + writing->n_plans;
         plan++)
        if (plan->is_delete && plan->slot != SLOT_NONE &&
            !object_ranges_have(&writing->ranges, plan->name))
            object_set_counted(act->authority, plan->slot, is_counted);
    object_ranges_set_counted(act, &writing->ranges, is_counted);
}

/* Lets the puts use all the room that the deletes free. This walks the ranges twice more, so it is
 * only for an event that does not fit otherwise. */
static enum outcome apply_deletes_first(const struct act *act, struct writing *writing,
                                        struct object_history *history)
{
    UNCLEARED struct object_plan puts[OBJECT_WRITES_MAX];
    uint32_t n_puts = 0;

    for (uint32_t i = 0; i < writing->n_plans; i++)
        if (!writing->plans[i].is_delete)
            puts[n_puts++] = writing->plans[i];
    set_deleted_counted(act, writing, false);
    const enum outcome outcome = object_check_room(act->authority, puts, n_puts);
    set_deleted_counted(act, writing, true);
    if (outcome != OUTCOME_APPLIED)
        return outcome;
    for (uint32_t i = 0; i < writing->n_plans; i++)
        if (writing->plans[i].is_delete && writing->plans[i].slot != SLOT_NONE)
            object_delete(act, writing->plans[i].slot);
    settle(act, writing, history);
    MUST(object_apply(act, puts, n_puts) == OUTCOME_APPLIED);
    return OUTCOME_APPLIED;
}

static bool has_deletes(const struct writing *writing)
{
    for (uint32_t i = 0; i < writing->n_plans; i++)
        if (writing->plans[i].is_delete)
            return true;
    return writing->ranges.n > 0;
}

static enum outcome run_edits(const struct act *act, enum event_type type)
{
    const struct payload_ObjectsChanged *asked = &act->payload->ObjectsChanged;
    UNCLEARED struct writing writing;
    UNCLEARED struct object_history history;

    writing.type = type;
    object_edits_reopen(asked->changes, &writing.edits);
    if (!has_rights(act, &writing, act->authority->rules >= RULES_TENANTS))
        return OUTCOME_NO_RIGHT;
    if (writes_typed(act, &writing.edits))
        return OUTCOME_OBJECT_TYPED;
    if (asked->before_ms != 0 && act->time_ms >= asked->before_ms)
        return OUTCOME_OBJECT_TOO_LATE;
    enum outcome outcome = plan_writes(act, &writing);
    if (outcome == OUTCOME_APPLIED)
        outcome = find_leases(act, &writing);
    if (outcome == OUTCOME_APPLIED)
        outcome = lock_key_judge(act, writing.plans, writing.n_plans, &writing.locks);
    if (outcome != OUTCOME_APPLIED)
        return outcome;
    object_recall(act->authority, writing.plans, writing.n_plans, &history);
    outcome = object_apply(act, writing.plans, writing.n_plans);
    if (outcome == OUTCOME_APPLIED)
        settle(act, &writing, &history);
    else if (act->authority->rules >= RULES_ROOM && has_deletes(&writing))
        outcome = apply_deletes_first(act, &writing, &history);
    if (outcome == OUTCOME_APPLIED)
        lock_key_enter(act, &writing.locks);
    return outcome;
}

enum outcome object_write(const struct act *act)
{
    return run_edits(act, EVENT_ObjectsChanged);
}

/* A faulty validator can order a bundle that costs more than a block. Its ranges must not run. */
enum outcome object_transact(const struct act *act)
{
    return act->is_unpaid ? OUTCOME_OBJECT_RANGE_EXCEEDED : run_edits(act, EVENT_ObjectsTransacted);
}
