#include "services/consensus/authority/apply/lock_key.h"

#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "services/consensus/authority/apply/lease_end.h"
#include "services/consensus/authority/apply/lease_wait.h"
#include "services/consensus/authority/lease/lease_entry.h"
#include "services/consensus/authority/lease/lease_queue.h"
#include "services/consensus/authority/lease/lease_session.h"
#include "services/consensus/authority/lease/place_share.h"
#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/lookup/lease.h"
#include "services/consensus/authority/lookup/lease_rights.h"
#include "services/consensus/authority/lookup/lease_time.h"
#include "services/consensus/authority/lookup/lease_ttl.h"
#include "services/consensus/authority/lookup/member.h"
#include "services/consensus/authority/object/lock_link.h"
#include "services/consensus/authority/object/object_change.h"
#include "services/consensus/authority/type/type.h"

#define PLACE_TAG "apm2/lock-key/1"

static struct capability_need need_of(const struct act *act, enum event_type type, struct span name)
{
    return (struct capability_need){.actor = act->actor,
                                    .space = act->space,
                                    .type = type,
                                    .resource = name,
                                    .time_ms = act->time_ms};
}

static bool may(const struct act *act, enum event_type type, struct span name)
{
    const struct capability_need need = need_of(act, type, name);

    return capability_allows(act->authority, &need);
}

static const struct queue *queue_for(const struct act *act, struct span resource)
{
    const struct hash key = lease_key(act->authority, act->space, resource);

    return lease_queue_find(act->authority, &key);
}

/* The LeaseAwaited for which a key stands, as an act of the key's writer. */
static struct act await_as(const struct act *act, const struct etcd_lock_name *lock,
                           const struct hash *session, union event_payload *ret_payload)
{
    struct act waiting = *act;

    ret_payload->LeaseAwaited = (struct payload_LeaseAwaited){
        lock->resource, span_of_text(lock->holder), EVENT_TTL_MAX_MS, *session};
    waiting.payload = ret_payload;
    return waiting;
}

/* One event can create many keys, so the place's id follows from the key and its revision. */
static void take_place(struct act waiting, uint32_t payer, uint32_t slot)
{
    uint8_t numbers[24];
    struct writer writer = writer_of(numbers, sizeof(numbers));

    writer_u64(&writer, waiting.space);
    writer_u64(&writer, waiting.authority->objects.all[slot].revision);
    const struct span parts[] = {span_of(numbers, writer.size),
                                 object_name(waiting.authority, slot)};
    const struct hash origin = hash_tagged(PLACE_TAG, parts, N_ELEMENTS(parts));
    waiting.bundle = &origin;
    waiting.position = 0;
    lease_queue_enter(&waiting, payer, EVENT_TIME_MAX_MS, slot + 1);
}

/* ---- before the event ---- */

/* Without a stand-in, the key is refused and its gateway waits for the lease. */
static void make_stand_in(const struct act *act, uint32_t lease)
{
    struct authority *authority = act->authority;
    const struct span resource = lease_resource(authority, &authority->leases[lease]);
    UNCLEARED uint8_t text[EVENT_RESOURCE_MAX + sizeof(ETCD_STAND_IN_SUFFIX)];
    UNCLEARED uint8_t bytes[sizeof(text) + EVENT_HOLDER_MAX + 32];
    UNCLEARED struct object_edits edits;

    memcpy(text, resource.data, resource.size);
    memcpy(text + resource.size, ETCD_STAND_IN_SUFFIX, sizeof(ETCD_STAND_IN_SUFFIX));
    const struct span name = span_of(text, resource.size + strlen(ETCD_STAND_IN_SUFFIX));
    const struct capability_need need = need_of(act, EVENT_ObjectsChanged, name);
    struct object_plan plan = object_plan_of(authority, act->space, name);
    struct act putting = *act;

    plan.value = lease_holder(authority, &authority->leases[lease]);
    plan.need = &need;
    putting.number = act->derived->next_number[act->space];
    if (plan.slot != SLOT_NONE || !capability_allows(authority, &need) ||
        type_find(authority, act->space, name) != nullptr ||
        object_apply(&putting, &plan, 1) != OUTCOME_APPLIED)
        return;
    struct writer writer = writer_of(bytes, sizeof(bytes));
    edits.n = 1;
    edits.list[0] = (struct object_edit){.action = OBJECT_PUT, .name = name, .value = plan.value};
    object_edits_write(&edits, &writer);
    MUST(!writer.overflow);
    const union event_payload payload = {.ObjectsChanged.changes = span_of(bytes, writer.size)};
    authority_derive(authority, act->derived, act->space, EVENT_ObjectsChanged, &payload);
    lock_link_tie(authority, lease, plan.slot + 1);
}

/* A gateway has waited for such a lease, and is about to create its key. */
static bool expects_key(const struct authority *authority, const struct lease *lease)
{
    const uint32_t session = lease_find_id(authority, &lease->session);

    return session != SLOT_NONE &&
           etcd_name_is_of_lease(lease_resource(authority, &authority->leases[session]));
}

static void clear_way_to(const struct act *act, struct span resource)
{
    struct authority *authority = act->authority;
    const uint32_t slot = lease_find(authority, act->space, resource);

    if (slot == SLOT_NONE || !may(act, EVENT_LeaseIssued, resource))
        return;
    const struct lease *lease = &authority->leases[slot];
    if (lease_is_over(authority, lease, act->time_ms))
        lease_expire_now(authority, act->derived, slot);
    else if (lease->key == KEY_NONE && !expects_key(authority, lease) &&
             !lease_queue_has_others(authority, queue_for(act, resource)))
        make_stand_in(act, slot);
}

void lock_key_clear_way(const struct act *act)
{
    UNCLEARED struct object_edits edits;

    if (act->authority->rules < RULES_LOCK_KEYS || act->is_unpaid || act_is_of_t0(act))
        return;
    object_edits_reopen(act->payload->ObjectsChanged.changes, &edits);
    for (const struct object_edit *edit = edits.list; edit < edits.list + edits.n; edit++) {
        if (edit->action != OBJECT_PUT || edit->lease.size == 0)
            continue;
        const struct etcd_lock_name lock = etcd_name_of_lock(edit->name, edit->lease);
        if (lock.resource.size > 0)
            clear_way_to(act, lock.resource);
    }
}

/* ---- the event ---- */

bool lock_key_is_allowed(const struct act *act, const struct object_edit *edit)
{
    if (edit->action != OBJECT_PUT || edit->lease.size == 0 ||
        authority_next_rules(act->authority) < RULES_LOCK_KEYS)
        return true;
    const struct span lock = etcd_name_of_lock(edit->name, edit->lease).resource;
    return lock.size == 0 || may(act, EVENT_LeaseIssued, lock) ||
           !may(act, EVENT_ObjectsChanged, lock);
}

static bool is_in_its_lock(const struct authority *authority, const struct object_plan *plan)
{
    const struct object *all = authority->objects.all;

    return plan->slot != SLOT_NONE && all[plan->slot].role != LOCK_NONE &&
           hash_eq(&all[plan->slot].lease_id, &authority->leases[plan->lease].id);
}

static bool is_taken_over(const struct lock_entries *entries, uint32_t lease)
{
    for (uint32_t i = 0; i < entries->n; i++)
        if (entries->list[i].lease == lease)
            return true;
    return false;
}

/* Would etcd's clients see the key behind everybody who comes before it? An object that exists
 * already keeps its creation revision, and could pass them all. */
static bool may_wait(const struct act *act, const struct lock_entry *entry, uint32_t held)
{
    const struct queue *queue = queue_for(act, entry->lock.resource);

    if (entry->plan->slot != SLOT_NONE)
        return held == SLOT_NONE && queue == nullptr;
    return !lease_queue_has_others(act->authority, queue) &&
           (held == SLOT_NONE || act->authority->leases[held].key != KEY_NONE);
}

static enum outcome judge_entry(const struct act *act, const struct lock_entries *earlier,
                                struct lock_entry *entry)
{
    const struct lease *all = act->authority->leases;
    const struct hash *session = &all[entry->plan->lease].id;
    const uint32_t held = lease_find(act->authority, act->space, entry->lock.resource);
    UNCLEARED union event_payload payload;
    const struct act waiting = await_as(act, &entry->lock, session, &payload);

    if (!lease_is_session(act, session))
        return OUTCOME_LEASE_NO_SESSION;
    if (held != SLOT_NONE && all[held].key == KEY_NONE && !all[held].is_last_term &&
        hash_eq(&all[held].session, session) && !is_taken_over(earlier, held)) {
        entry->lease = held;
        return lease_ttl_judge_new(&waiting).is_allowed ? OUTCOME_APPLIED
                                                        : OUTCOME_LEASE_TTL_TOO_LONG;
    }
    return may_wait(act, entry, held) ? lease_wait_judge(&waiting, earlier->n, &entry->payer)
                                      : OUTCOME_LEASE_CONFLICT;
}

enum outcome lock_key_judge(const struct act *act, const struct object_plan *plans, uint32_t n,
                            struct lock_entries *ret_entries)
{
    const struct authority *authority = act->authority;

    ret_entries->n = 0;
    for (const struct object_plan *plan = plans; plan < plans + n; plan++) {
        if (plan->lease == SLOT_NONE || authority->rules < RULES_LOCK_KEYS)
            continue;
        const struct span lease = lease_resource(authority, &authority->leases[plan->lease]);
        struct lock_entry entry = {plan, etcd_name_of_lock(plan->name, lease), SLOT_NONE,
                                   SLOT_NONE};
        if (entry.lock.resource.size == 0 || is_in_its_lock(authority, plan) ||
            !may(act, EVENT_LeaseIssued, entry.lock.resource))
            continue;
        const enum outcome outcome = judge_entry(act, ret_entries, &entry);
        if (outcome != OUTCOME_APPLIED)
            return outcome;
        ret_entries->list[ret_entries->n++] = entry;
    }
    return OUTCOME_APPLIED;
}

static void take_over(const struct act *waiting, uint32_t lease, uint32_t slot)
{
    const uint64_t session_max_ms = lease_ttl_judge_new(waiting).session_max_ms;

    if (session_max_ms != 0)
        lease_limit_session(waiting->authority, &waiting->payload->LeaseAwaited.session,
                            session_max_ms);
    lock_link_hold(waiting->authority, lease, slot + 1);
}

void lock_key_enter(const struct act *act, const struct lock_entries *entries)
{
    const struct objects *objects = &act->authority->objects;
    UNCLEARED union event_payload payload;

    for (const struct lock_entry *entry = entries->list; entry < entries->list + entries->n;
         entry++) {
        const uint32_t slot = table_find(&objects->table, &entry->plan->key);
        const struct act waiting =
            await_as(act, &entry->lock, &objects->all[slot].lease_id, &payload);
        if (entry->lease != SLOT_NONE)
            take_over(&waiting, entry->lease, slot);
        else
            take_place(waiting, entry->payer, slot);
    }
}

/* ---- the move to these rules ---- */

struct lock_key_walk lock_key_walk_begin(const struct authority *authority, uint64_t rules)
{
    const bool is_due = authority->rules < RULES_LOCK_KEYS && rules >= RULES_LOCK_KEYS &&
                        authority->objects.n_leased > 0;

    return (struct lock_key_walk){.n_spaces = is_due ? authority->n_spaces : 0};
}

/* The lease lasts until the end that its holder has been told. */
static void let_run_out(struct authority *authority, uint32_t slot)
{
    struct lease *lease = &authority->leases[slot];

    if (lease->is_last_term || lease_is_over(authority, lease, authority->time_ms))
        return;
    const uint64_t told_ms = lease_end(authority, lease);
    const uint64_t end_ms = told_ms > authority->time_ms ? told_ms : authority->time_ms;
    lease->is_last_term = true;
    lease_set_term(authority, slot, min_u64(lease->renewed_at_ms, end_ms), end_ms);
    lease_session_note_loss(authority, &lease->session);
}

/* The key waits for the issuer of its etcd lease. Without room for a place, that lease runs out. */
static void adopt(struct authority *authority, uint32_t slot)
{
    const struct object *object = &authority->objects.all[slot];
    const struct etcd_lock_name lock =
        etcd_name_of_lock(object_name(authority, slot), object_lease(authority, slot));
    const uint32_t session =
        lock.resource.size > 0 ? lease_find_id(authority, &object->lease_id) : SLOT_NONE;
    UNCLEARED union event_payload payload;

    if (session == SLOT_NONE || object->is_typed)
        return;
    const struct act act = {.authority = authority,
                            .actor =
                                actor_find_newest(authority, &authority->leases[session].issuer),
                            .space = object->space,
                            .time_ms = authority->time_ms};
    if (act.actor == SLOT_NONE || !may(&act, EVENT_LeaseIssued, lock.resource) ||
        !lease_is_session(&act, &object->lease_id))
        return;
    const struct act waiting = await_as(&act, &lock, &object->lease_id, &payload);
    const uint32_t payer = lease_wait_payer(&waiting);
    if (!place_share_has_room(authority, payer, 0)) {
        lease_session_note_loss(authority, &object->lease_id);
        return;
    }
    take_place(waiting, payer, slot);
    const uint32_t held = lease_find(authority, act.space, lock.resource);
    if (held != SLOT_NONE)
        let_run_out(authority, held);
}

bool lock_key_walk_go_on(struct authority *authority, struct lock_key_walk *walk, uint32_t n)
{
    const struct objects *objects = &authority->objects;

    for (uint32_t i = 0; i < n && walk->n_spaces > 0; i++) {
        const uint32_t slot = walk->next_space > 0 ? name_cursor_next(&walk->cursor) : SLOT_NONE;
        if (slot != SLOT_NONE)
            adopt(authority, slot);
        else if (walk->next_space == walk->n_spaces)
            walk->n_spaces = 0;
        else
            name_cursor_begin(&walk->cursor, &objects->order, objects->roots[walk->next_space++],
                              &(struct name_range){.from.size = 0});
    }
    return walk->n_spaces == 0;
}
