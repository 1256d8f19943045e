#include "services/consensus/authority/apply/lease_issue.h"

#include "common/pure/governance/rules.h"
#include "common/pure/event/lease_id.h"
#include "services/consensus/authority/lookup/capability.h"
#include "services/consensus/authority/lookup/lease.h"
#include "services/consensus/authority/apply/lease_ahead.h"
#include "services/consensus/authority/apply/lease_end.h"
#include "services/consensus/authority/lease/lease_entry.h"
#include "services/consensus/authority/capability/act_party.h"
#include "services/consensus/authority/lease/lease_queue.h"
#include "services/consensus/authority/lookup/lease_rights.h"
#include "services/consensus/authority/lease/lease_session.h"
#include "services/consensus/authority/capability/lease_share.h"
#include "services/consensus/authority/lookup/lease_time.h"
#include "services/consensus/authority/lookup/payer.h"
#include "services/consensus/authority/object/lock_link.h"
#include "services/consensus/authority/state/token.h"
#include "services/consensus/authority/history/undo_log.h"
#include "services/consensus/authority/lookup/lease_ttl.h"

static void note_conflict(const struct act *act, const struct lease *lease)
{
    const union event_payload payload = {
        .LeaseConflict = {.resource = lease_resource(act->authority, lease),
                          .lease_id = lease->id,
                          .holder = lease_holder(act->authority, lease),
                          .claimant = act->payload->LeaseIssued.holder}};

    authority_derive(act->authority, act->derived, act->space, EVENT_LeaseConflict, &payload);
}

/* `provisional_ms` is 0 for a lease that needs no claim. */
static void make(const struct act *act, uint32_t slot, uint32_t payer, uint64_t provisional_ms)
{
    struct authority *authority = act->authority;
    const struct payload_LeaseIssued *asked = &act->payload->LeaseIssued;
    struct lease *lease = &authority->leases[slot];

    *lease = (struct lease){
        .id = lease_id(act->bundle, act->position),
        .issuer = authority->actors[act->actor].key,
        .number = act->number,
        .token = token_of(authority, act->number),
        .session = asked->session,
        .space = (uint8_t)act->space,
        .payer = payer,
        .era = root_era(authority, payer),
        .issued_at_ms = act->time_ms,
        .renewed_at_ms = act->time_ms,
        .expires_at_ms = lease_end_after(act, provisional_ms != 0 ? provisional_ms : asked->ttl_ms),
        .claim_ttl_ms = provisional_ms != 0 ? asked->ttl_ms : 0,
        .first_place = SLOT_NONE,
    };
    lease_name(authority, lease, asked->resource, asked->holder);
    undo_note_new(authority, ROWS_LEASES, slot);
    if (act->hint != nullptr && !hash_is_zero(&lease->id) && hash_eq(&act->hint->id, &lease->id))
        slot_index_insert_hashed(&authority->lease_ids, slot, act->hint->id_hash);
    else
        slot_index_insert(&authority->lease_ids, slot);
    share_take(authority, payer);
    lease_session_enter(authority, slot);
    expiry_set(&authority->lease_expiry, slot, lease_free_after(authority, lease->expires_at_ms));
    lease_put(authority, slot);
    act_party_of_grant(act, lease);
}

static uint32_t find_payer(const struct act *act)
{
    const struct capability_need need = {
        .actor = act->actor,
        .space = act->space,
        .type = EVENT_LeaseIssued,
        .resource = act->payload->LeaseIssued.resource,
        .time_ms = act->time_ms,
    };
    return capability_find_payers(act->authority, &need).with_room;
}

/* A slot and a payer for the act's LeaseIssued. */
static enum outcome find_room(const struct act *act, const struct hash *key, uint32_t *ret_slot,
                              uint32_t *ret_payer)
{
    const struct hash *session = &act->payload->LeaseIssued.session;

    if (!hash_is_zero(session) && !lease_is_session(act, session))
        return OUTCOME_LEASE_NO_SESSION;
    const struct ttl_verdict ttl = lease_ttl_judge_new(act);
    if (!ttl.is_allowed)
        return OUTCOME_LEASE_TTL_TOO_LONG;
    lease_make_room(act->authority, act->derived);
    uint32_t payer = find_payer(act);
    if (payer == SLOT_NONE)
        return OUTCOME_LEASE_SHARE_FULL;
    uint32_t slot = lease_ahead_add_slot(act, key);
    if (slot == SLOT_NONE)
        return OUTCOME_STATE_FULL;
    if (ttl.session_max_ms != 0)
        lease_limit_session(act->authority, session, ttl.session_max_ms);
    *ret_slot = slot;
    *ret_payer = payer;
    return OUTCOME_APPLIED;
}

void lease_clear_way(const struct act *act)
{
    struct authority *authority = act->authority;
    struct hash key;

    if (authority->rules < RULES_QUEUES)
        return;
    uint32_t slot = lease_ahead_find(act, act->payload->LeaseIssued.resource, &key);
    if (slot != SLOT_NONE && lease_is_over(authority, &authority->leases[slot], act->time_ms))
        lease_expire_now(authority, act->derived, slot);
}

static bool is_recall(const struct act *act, const struct hash *key)
{
    return act->vacancy->is_open && hash_eq(&act->vacancy->resource, key) &&
           span_begins_with(act->payload->LeaseIssued.holder, span_of_text(LEASE_RECALL_LABEL));
}

/* A bundle may replace the lease that it has released: the resource was never free for others. A
 * recall relies on this, because the recalled holder may still be working. Only a recall passes the
 * keys of a lock, whose fencing tokens are lower than that of any new lease. */
static bool would_overtake(const struct act *act, const struct hash *key)
{
    const struct queue *queue = lease_queue_find(act->authority, key);

    return queue != nullptr &&
           (!hash_eq(&queue->released_by, act->bundle) ||
            (lease_queue_has_keys(act->authority, queue) && !is_recall(act, key)));
}

/* The replacement keeps the recalled lease's key, so that etcd's clients go on waiting. */
static void complete_recall(const struct act *act, uint32_t slot)
{
    lease_session_note_loss(act->authority, &act->vacancy->session);
    if (act->vacancy->key != KEY_NONE)
        lock_link_tie(act->authority, slot, act->vacancy->key);
    act->vacancy->is_open = false;
}

enum outcome lease_issue(const struct act *act)
{
    struct authority *authority = act->authority;
    struct hash key;
    uint32_t slot = lease_ahead_find(act, act->payload->LeaseIssued.resource, &key);

    if (slot != SLOT_NONE) {
        if (!lease_is_over(authority, &authority->leases[slot], act->time_ms)) {
            note_conflict(act, &authority->leases[slot]);
            return OUTCOME_LEASE_CONFLICT;
        }
        lease_expire_now(authority, act->derived, slot);
    }
    if (would_overtake(act, &key))
        return OUTCOME_LEASE_CONFLICT;
    uint32_t payer;
    enum outcome outcome = find_room(act, &key, &slot, &payer);
    if (outcome != OUTCOME_APPLIED)
        return outcome;
    make(act, slot, payer, 0);
    if (is_recall(act, &key))
        complete_recall(act, slot);
    return OUTCOME_APPLIED;
}

bool lease_offer(const struct act *act, uint64_t provisional_ms)
{
    const struct authority *authority = act->authority;
    const struct hash key = lease_key(authority, act->space, act->payload->LeaseIssued.resource);
    struct act recorded = *act;
    uint32_t slot, payer;

    if (find_room(act, &key, &slot, &payer) != OUTCOME_APPLIED)
        return false;
    recorded.number = act->derived->next_number[act->space];
    authority_derive(authority, act->derived, act->space, EVENT_LeaseIssued, act->payload);
    make(&recorded, slot, payer, provisional_ms);
    return true;
}
