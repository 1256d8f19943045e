#include "services/consensus/authority/apply/lease_wait.h"

#include "common/pure/event/cost.h"
#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/lookup/capability.h"
#include "services/consensus/authority/lookup/lease.h"
#include "services/consensus/authority/apply/lease_end.h"
#include "services/consensus/authority/apply/lease_held.h"
#include "services/consensus/authority/apply/lease_issue.h"
#include "services/consensus/authority/lease/lease_queue.h"
#include "services/consensus/authority/lease/lease_session.h"
#include "services/consensus/authority/object/lock_link.h"
#include "services/consensus/authority/lookup/lease_rights.h"
#include "services/consensus/authority/lookup/payer.h"
#include "services/consensus/authority/lease/place_share.h"
#include "services/consensus/authority/lookup/share.h"
#include "services/consensus/authority/lookup/lease_ttl.h"

/* From an unclaimed grant until the resource is free again, whatever genesis says about clocks. */
constexpr unsigned DEAD_WAITER_MS = 9000;

static_assert(DEAD_WAITER_MS > TIME_AHEAD_MAX_MS, "a provisional grant lasts a while");

static struct capability_need need_of(const struct act *act, struct span resource)
{
    return (struct capability_need){.actor = act->actor,
                                    .space = act->space,
                                    .type = EVENT_LeaseIssued,
                                    .resource = resource,
                                    .time_ms = act->time_ms};
}

/* The signer has the right (MUST be checked before), but perhaps no room for a lease yet. */
static uint32_t find_payer(const struct act *act, struct span resource)
{
    const struct capability_need need = need_of(act, resource);
    const struct capability_payers payers = capability_find_payers(act->authority, &need);

    return payers.with_room != SLOT_NONE ? payers.with_room : payers.full;
}

/* The actor for which the place waits: its issuer, under its newest key. If an actor above has
 * moved the issuer's capability to another key, the place follows it. SLOT_NONE: nobody has the
 * right. */
static uint32_t find_waiter(const struct authority *authority, const struct place *place,
                            uint64_t time_ms)
{
    const struct queue *queue = &authority->queues.all[place->queue];
    const struct capability_need need = {.actor = actor_find_newest(authority, &place->issuer),
                                         .space = queue->space,
                                         .type = EVENT_LeaseIssued,
                                         .resource = queue_resource(queue),
                                         .time_ms = time_ms};

    if (need.actor != SLOT_NONE && capability_allows(authority, &need))
        return need.actor;
    uint32_t payer = place_share_payer(authority, place, time_ms);
    return payer != SLOT_NONE && capability_covers(authority, payer, &need)
               ? authority->capabilities[payer].subject
               : SLOT_NONE;
}

static bool is_its_own(const struct act *act, const struct place *place)
{
    return find_waiter(act->authority, place, act->time_ms) == act->actor ||
           actor_is_named(act->authority, act->actor, place_holder(place));
}

/* ---- events ---- */

/* A waiter that would be granted in this block learns now if there is no room for its lease. A
 * place that is dropped at its turn tells no reason. */
static enum outcome judge_room(const struct act *act, struct span resource, uint32_t payer)
{
    const struct authority *authority = act->authority;

    if (lease_find(authority, act->space, resource) != SLOT_NONE ||
        lease_next_end_ms(authority) <= act->time_ms)
        return OUTCOME_APPLIED;
    if (share_find_full(authority, payer) != SLOT_NONE)
        return OUTCOME_LEASE_SHARE_FULL;
    return table_is_full(&authority->lease_table) ? OUTCOME_STATE_FULL : OUTCOME_APPLIED;
}

uint32_t lease_wait_payer(const struct act *act)
{
    return find_payer(act, act->payload->LeaseAwaited.resource);
}

enum outcome lease_wait_judge(const struct act *act, uint32_t n_before, uint32_t *ret_payer)
{
    const struct payload_LeaseAwaited *asked = &act->payload->LeaseAwaited;

    if (!hash_is_zero(&asked->session) && !lease_is_session(act, &asked->session))
        return OUTCOME_LEASE_NO_SESSION;
    if (!lease_ttl_judge_new(act).is_allowed)
        return OUTCOME_LEASE_TTL_TOO_LONG;
    uint32_t payer = find_payer(act, asked->resource);
    enum outcome outcome = judge_room(act, asked->resource, payer);
    if (outcome != OUTCOME_APPLIED)
        return outcome;
    if (!place_share_has_room(act->authority, payer, n_before))
        return OUTCOME_LEASE_QUEUE_FULL;
    *ret_payer = payer;
    return OUTCOME_APPLIED;
}

enum outcome lease_await(const struct act *act)
{
    uint32_t payer;
    const enum outcome outcome = lease_wait_judge(act, 0, &payer);

    if (outcome == OUTCOME_APPLIED)
        lease_queue_enter(act, payer, act->time_ms + PLACE_TTL_MS, KEY_NONE);
    return outcome;
}

/* No event names the place of a key, which goes only with that key. */
static uint32_t find_named_place(const struct act *act)
{
    const struct payload_LeaseClaimed *asked = &act->payload->LeaseClaimed;
    const uint32_t slot =
        lease_queue_find_place(act->authority, act->space, asked->resource, &asked->lease_id);

    return slot != SLOT_NONE && act->authority->queues.places[slot].key == KEY_NONE ? slot
                                                                                    : SLOT_NONE;
}

/* A place that outlives its capability has to count for a live one. Otherwise a delegate would get
 * a new quota with each new capability, and keep its old places too. */
static enum outcome refresh(const struct act *act, uint32_t slot)
{
    struct authority *authority = act->authority;
    struct place *place = &authority->queues.places[slot];

    if (!is_its_own(act, place))
        return OUTCOME_LEASE_NOT_HOLDER;
    if (place_share_payer(authority, place, act->time_ms) == SLOT_NONE) {
        uint32_t payer = find_payer(act, act->payload->LeaseClaimed.resource);
        if (!place_share_has_room(authority, payer, 0))
            return OUTCOME_LEASE_QUEUE_FULL;
        place_share_give_back(authority, place);
        place_share_take(authority, place, payer);
    }
    place->is_called = false;
    place->expires_at_ms = act->time_ms + PLACE_TTL_MS;
    lease_queue_put(authority, slot);
    return OUTCOME_APPLIED;
}

enum outcome lease_claim(const struct act *act)
{
    const uint32_t slot = find_named_place(act);

    return slot != SLOT_NONE ? refresh(act, slot) : lease_take_up(act);
}

enum outcome lease_abandon(const struct act *act)
{
    const uint32_t slot = find_named_place(act);

    if (slot == SLOT_NONE)
        return lease_decline(act);
    if (!is_its_own(act, &act->authority->queues.places[slot]))
        return OUTCOME_LEASE_NOT_HOLDER;
    lease_queue_leave(act->authority, slot);
    return OUTCOME_APPLIED;
}

/* ---- the end of a block ---- */

static void drop_lapsed(struct authority *authority, uint64_t time_ms)
{
    const struct queues *queues = &authority->queues;

    for (uint32_t n = 0; n < BLOCK_QUEUE_STEPS_MAX; n++) {
        uint32_t slot = queues->first_orphan;
        if (slot == SLOT_NONE && !expiry_due(&queues->place_expiry, time_ms, &slot))
            return;
        lease_queue_leave(authority, slot);
    }
}

static uint64_t provisional_ms(const struct authority *authority, uint64_t ttl_ms)
{
    uint64_t longest_ms = DEAD_WAITER_MS - authority->time_ahead_max_ms;

    if (longest_ms > CLAIM_WITHIN_MS)
        longest_ms = CLAIM_WITHIN_MS;
    return ttl_ms < longest_ms ? ttl_ms : longest_ms;
}

/* Does what the waiter's own LeaseIssued would do now. */
static bool grant(struct authority *authority, struct derived *derived, const struct place *place)
{
    const struct queue *queue = &authority->queues.all[place->queue];
    const union event_payload payload = {.LeaseIssued = {.resource = queue_resource(queue),
                                                         .holder = place_holder(place),
                                                         .ttl_ms = place->ttl_ms,
                                                         .session = place->session}};
    const struct act act = {
        .authority = authority,
        .actor = find_waiter(authority, place, derived->time_ms),
        .space = queue->space,
        .time_ms = derived->time_ms,
        .bundle = &place->bundle,
        .position = place->position,
        .payload = &payload,
        .derived = derived,
    };

    return act.actor != SLOT_NONE && place_due_ms(place) > act.time_ms &&
           lease_offer(&act, provisional_ms(authority, place->ttl_ms));
}

/* The key's client may already know that it is first. So a key that cannot get the lease keeps its
 * place until its etcd lease has run out. */
static void serve_first(struct authority *authority, struct derived *derived, uint32_t slot)
{
    const struct queues *queues = &authority->queues;
    const struct hash resource = queues->table.keys[slot];
    const uint32_t first = queues->all[slot].first, key = queues->places[first].key;
    const bool is_granted = grant(authority, derived, &queues->places[first]);

    if (!is_granted && key != KEY_NONE) {
        lease_session_note_loss(authority, &queues->places[first].session);
        return;
    }
    if (!is_granted)
        lease_queue_set_due(authority, slot, true);
    lease_queue_leave(authority, first);
    if (key != KEY_NONE)
        lock_link_hold(authority, table_find(&authority->lease_table, &resource), key);
}

/* Queues take turns place by place, so a long row of places that cannot be granted delays only its
 * own queue. */
static void hand_over(struct authority *authority, struct derived *derived)
{
    const struct queues *queues = &authority->queues;

    for (uint32_t n = 0; n < BLOCK_QUEUE_STEPS_MAX && queues->first_due != SLOT_NONE; n++) {
        uint32_t slot = queues->first_due, first = queues->all[slot].first;
        lease_queue_set_due(authority, slot, false);
        if (table_find(&authority->lease_table, &queues->table.keys[slot]) != SLOT_NONE)
            continue; /* the bundle that released the lease has replaced it */
        n += payer_search_cost(authority, &queues->places[first].issuer);
        serve_first(authority, derived, slot);
    }
}

static void call(struct authority *authority, uint64_t time_ms)
{
    for (uint32_t n = 0; n < BLOCK_QUEUE_STEPS_MAX; n++) {
        uint32_t slot = lease_queue_next_to_call(authority);
        if (slot == SLOT_NONE)
            return;
        struct place *place = &authority->queues.places[slot];
        if (place->expires_at_ms > time_ms + CLAIM_WITHIN_MS)
            place->expires_at_ms = time_ms + CLAIM_WITHIN_MS;
        place->is_called = true;
        lease_queue_put(authority, slot);
        lease_queue_note_change(authority, slot);
    }
}

void lease_wait_serve(struct authority *authority, struct derived *derived)
{
    drop_lapsed(authority, derived->time_ms);
    hand_over(authority, derived);
    call(authority, derived->time_ms);
}
