#include "services/consensus/authority/lease.h"

#include "common/pure/base/hash.h"
#include "common/pure/event/lease_id.h"
#include "common/pure/governance/rules.h"
#include "common/pure/wire/wire_quick.h"
#include "services/consensus/authority/actor.h"
#include "services/consensus/authority/capability.h"
#include "services/consensus/authority/indirect_end.h"
#include "services/consensus/authority/lease_ahead.h"
#include "services/consensus/authority/lease_grace.h"
#include "services/consensus/authority/lease_party.h"
#include "services/consensus/authority/lease_queue.h"
#include "services/consensus/authority/lease_session.h"
#include "services/consensus/authority/lease_share.h"
#include "services/consensus/authority/lease_time.h"
#include "services/consensus/authority/login.h"
#include "services/consensus/authority/object_lease.h"
#include "services/consensus/authority/payer.h"
#include "services/consensus/authority/share.h"
#include "services/consensus/authority/token.h"
#include "services/consensus/authority/undo_log.h"

/* In one block, to find leases whose capability or session has ended. */
#define SLOTS_SEARCHED_MAX 8192u
/* For each new lease. */
#define SLOTS_SEARCHED_FOR_ONE 64u
#define FREED_FOR_ONE 2u

struct hash lease_key(const struct authority *authority, uint32_t space, struct span resource)
{
    return entry_key(LEASE_TAG, name_span(&authority->spaces[space]), resource);
}

uint32_t lease_find(const struct authority *authority, uint32_t space, struct span resource)
{
    struct hash key = lease_key(authority, space, resource);
    return table_find(&authority->lease_table, &key);
}

/* The slot of the resource's lease in the act's namespace, and its key. */
static uint32_t find_for(const struct act *act, struct span resource, struct hash *ret_key)
{
    const struct table *table = &act->authority->lease_table;
    const struct lease_hint *hint = act->hint;

    if (hint == NULL || hint->resource.size == 0 || hint->space != act->space ||
        !quick_eq(hint->resource, resource)) {
        *ret_key = lease_key(act->authority, act->space, resource);
        return table_find(table, ret_key);
    }
    *ret_key = hint->key;
    return slot_index_find_hashed(&table->index, &hint->key, hint->key_hash);
}

uint32_t lease_find_id(const struct authority *authority, const struct hash *id)
{
    return hash_is_zero(id) ? SLOT_NONE : slot_index_find(&authority->lease_ids, id);
}

static void put(struct authority *authority, uint32_t slot)
{
    const struct lease *lease = &authority->leases[slot];
    UNCLEARED uint8_t bytes[512];
    struct writer writer = {bytes, sizeof(bytes), 0, false};

    quick_write_bin(&writer, span_of(lease->id.b, sizeof(lease->id.b)));
    quick_write_bin(&writer, span_of(lease->issuer.b, sizeof(lease->issuer.b)));
    quick_write_u64(&writer, lease->token);
    quick_write_bin(&writer, span_of(lease->session.b, sizeof(lease->session.b)));
    quick_write_str(&writer, lease_holder(authority, lease));
    quick_write_u64(&writer, lease->issued_at_ms);
    quick_write_u64(&writer, lease->renewed_at_ms);
    quick_write_u64(&writer, lease->expires_at_ms);
    quick_write_u64(&writer, lease->n_renewals);
    quick_write_str(&writer, capability_id(authority, &authority->capabilities[lease->payer]));
    if (lease->claim_ttl_ms != 0 || lease->grace_ms != 0)
        quick_write_u64(&writer, lease->claim_ttl_ms);
    if (lease->grace_ms != 0)
        quick_write_u64(&writer, lease->grace_ms);
    authority_put(authority, &authority->lease_table.keys[slot], &writer);
}

static bool frees_promptly(const struct authority *authority)
{
    return authority->rules >= RULES_PROMPT_CLEANUP;
}

static void drop(struct authority *authority, uint32_t slot)
{
    const struct lease *lease = &authority->leases[slot];

    undo_note_row(authority, ROWS_LEASES, slot);
    indirect_end_note_removal(authority, slot);
    lease_queue_on_end(authority, slot,
                       lease->claim_ttl_ms != 0 &&
                           lease_free_after(authority, lease->expires_at_ms) <= authority->time_ms);
    lease_session_leave(authority, slot);
    object_lease_on_end(authority, slot);
    if (authority->leases[slot].n_members > 0 && !frees_promptly(authority))
        authority->cleanup.n_left = authority->lease_table.capacity;
    slot_index_remove(&authority->lease_ids, slot);
    authority_remove(authority, &authority->lease_table.keys[slot]);
    expiry_remove(&authority->lease_expiry, slot);
    share_give_back(authority, authority->leases[slot].payer);
    names_remove(&authority->lease_names, lease->names,
                 (uint32_t)lease->resource_size + lease->holder_size);
    table_remove(&authority->lease_table, slot);
}

static void expire(struct authority *authority, struct derived *derived, uint32_t slot)
{
    const struct lease *lease = &authority->leases[slot];
    uint64_t expired_at_ms =
        lease->expires_at_ms < derived->time_ms ? lease->expires_at_ms : derived->time_ms;
    UNCLEARED union event_payload payload;

    payload.LeaseExpired = (struct payload_LeaseExpired){
        .resource = lease_resource(authority, lease),
        .lease_id = lease->id,
        .holder = lease_holder(authority, lease),
        .expired_at_ms = expired_at_ms,
    };
    authority_derive(authority, derived, lease->space, EVENT_LeaseExpired, &payload);
    drop(authority, slot);
}

/* Leases run out in an order that has nothing to do with their places in memory. */
static void prefetch_lease(const struct authority *authority, uint32_t slot)
{
    const struct lease *lease = &authority->leases[slot];

    __builtin_prefetch(&lease->id);
    __builtin_prefetch(&lease->number);
    __builtin_prefetch(&lease->payer);
    __builtin_prefetch(&lease->claim_ttl_ms);
    __builtin_prefetch(&authority->lease_table.keys[slot]);
    __builtin_prefetch(&authority->lease_table.next_free[slot]);
    __builtin_prefetch(&authority->lease_expiry.places[slot]);
    slot_index_prefetch_link(&authority->lease_table.index, slot);
    slot_index_prefetch_link(&authority->lease_ids, slot);
}

/* What can be found only once that has arrived. */
static void prefetch_behind_lease(const struct authority *authority, uint32_t slot)
{
    const struct lease *lease = &authority->leases[slot];
    const struct span holder = lease_holder(authority, lease);

    __builtin_prefetch(lease_resource(authority, lease).data);
    __builtin_prefetch(holder.data + holder.size);
    slot_index_prefetch_slot(&authority->lease_table.index, slot);
    slot_index_prefetch_slot(&authority->lease_ids, slot);
}

static void expire_or_postpone(struct authority *authority, struct derived *derived, uint32_t slot)
{
    struct lease *lease = &authority->leases[slot];
    uint64_t grace_ms = lease_grace_ms(authority, lease);

    if (grace_ms == 0) {
        expire(authority, derived, slot);
        return;
    }
    lease->grace_ms = grace_ms;
    lease_set_term(authority, slot, lease->renewed_at_ms, lease->expires_at_ms);
}

uint32_t lease_sweep(struct authority *authority, struct derived *derived, uint32_t max)
{
    uint32_t slot, next, n = 0;

    for (; n < max && expiry_due(&authority->lease_expiry, derived->time_ms, &slot); n++) {
        expiry_remove(&authority->lease_expiry, slot);
        if (expiry_due(&authority->lease_expiry, derived->time_ms, &next))
            prefetch_lease(authority, next);
        expire_or_postpone(authority, derived, slot);
        if (expiry_due(&authority->lease_expiry, derived->time_ms, &next))
            prefetch_behind_lease(authority, next);
    }
    return n;
}

/* Ends the lease if its session is gone, or T0 has ended it. If its payer was released, it ends or
 * goes to its heir. Returns the work, in leases that ended. */
static uint32_t settle(struct authority *authority, struct derived *derived, uint32_t slot)
{
    struct lease *lease = &authority->leases[slot];

    if (root_has_ended(authority, lease) ||
        (!hash_is_zero(&lease->session) &&
         lease_find_id(authority, &lease->session) == SLOT_NONE)) {
        expire(authority, derived, slot);
        return 1;
    }
    if (share_find_released(authority, lease->payer) == SLOT_NONE)
        return 0;
    uint32_t work = 1 + payer_search_cost(authority, &lease->issuer);
    uint32_t heir = payer_heir(authority, lease, derived->time_ms);
    if (heir == SLOT_NONE) {
        expire(authority, derived, slot);
        return work;
    }
    undo_note_row(authority, ROWS_LEASES, slot);
    indirect_end_note_inheritance(authority, slot);
    share_give_back(authority, lease->payer);
    share_take(authority, heir);
    lease->payer = heir;
    lease->era = root_era(authority, heir);
    put(authority, slot);
    return work;
}

/* Slots that were never used hold nothing, so a table with few leases is searched in one go. */
static void skip_untouched(struct authority *authority)
{
    struct lease_cleanup *cleanup = &authority->cleanup;
    uint32_t n = authority->lease_table.capacity - cleanup->next_slot;

    if (authority->rules < RULES_QUEUES || cleanup->next_slot < authority->lease_table.n_touched)
        return;
    cleanup->n_left -= n < cleanup->n_left ? n : cleanup->n_left;
    cleanup->next_slot = 0;
}

/* Settles at most `max` of them, and looks at `n_slots` at most. */
static uint32_t clean_up(struct authority *authority, struct derived *derived, uint32_t n_slots,
                         uint32_t max)
{
    const struct table *table = &authority->lease_table;
    struct lease_cleanup *cleanup = &authority->cleanup;
    uint32_t n = 0;

    for (; frees_promptly(authority) && cleanup->first_orphan != SLOT_NONE && n < max; n++)
        expire(authority, derived, cleanup->first_orphan);
    for (uint32_t i = 0; i < n_slots && cleanup->n_left > 0 && n < max; i++) {
        uint32_t slot = cleanup->next_slot;
        cleanup->next_slot = (slot + 1) % table->capacity;
        cleanup->n_left--;
        if (table_is_used(table, slot))
            n += settle(authority, derived, slot);
        skip_untouched(authority);
    }
    return n < max ? n : max;
}

uint32_t lease_clean_up(struct authority *authority, struct derived *derived, uint32_t max)
{
    return clean_up(authority, derived, SLOTS_SEARCHED_MAX, max);
}

uint64_t lease_next_end_ms(const struct authority *authority)
{
    const struct lease_cleanup *cleanup = &authority->cleanup;

    if (cleanup->first_orphan != SLOT_NONE || cleanup->n_left > 0)
        return 0;
    return expiry_first_ms(&authority->lease_expiry);
}

/* A bounded number of leases ends before the bundles' turn, so some that are over may still take
 * up room. Each new one therefore frees two old ones, if it finds any. Otherwise whoever makes and
 * releases many of them in each block would keep others out. */
static void make_room(struct authority *authority, struct derived *derived)
{
    uint32_t n_freed = lease_sweep(authority, derived, 1);

    if (frees_promptly(authority))
        (void)clean_up(authority, derived, SLOTS_SEARCHED_FOR_ONE, FREED_FOR_ONE - n_freed);
    else if (table_is_full(&authority->lease_table))
        (void)clean_up(authority, derived, SLOTS_SEARCHED_FOR_ONE, 1);
}

static void note_conflict(const struct act *act, const struct lease *lease)
{
    const union event_payload payload = {
        .LeaseConflict = {.resource = lease_resource(act->authority, lease),
                          .lease_id = lease->id,
                          .holder = lease_holder(act->authority, lease),
                          .claimant = act->payload->LeaseIssued.holder}};

    authority_derive(act->authority, act->derived, act->space, EVENT_LeaseConflict, &payload);
}

static uint64_t end_of(const struct act *act, uint64_t ttl_ms)
{
    return act->time_ms > UINT64_MAX - ttl_ms ? UINT64_MAX : act->time_ms + ttl_ms;
}

void lease_name(struct authority *authority, struct lease *lease, struct span resource,
                struct span holder)
{
    const struct span parts[] = {resource, holder};

    lease->names = names_add(&authority->lease_names, parts, N_ELEMENTS(parts));
    lease->resource_size = (uint16_t)resource.size;
    lease->holder_size = (uint8_t)holder.size;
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
        .expires_at_ms = end_of(act, provisional_ms != 0 ? provisional_ms : asked->ttl_ms),
        .claim_ttl_ms = provisional_ms != 0 ? asked->ttl_ms : 0,
        .first_place = SLOT_NONE,
    };
    lease_name(authority, lease, asked->resource, asked->holder);
    undo_note_new(authority, ROWS_LEASES, slot);
    if (act->hint != NULL && !hash_is_zero(&lease->id) && hash_eq(&act->hint->id, &lease->id))
        slot_index_insert_hashed(&authority->lease_ids, slot, act->hint->id_hash);
    else
        slot_index_insert(&authority->lease_ids, slot);
    share_take(authority, payer);
    lease_session_enter(authority, slot);
    expiry_set(&authority->lease_expiry, slot, lease_free_after(authority, lease->expires_at_ms));
    put(authority, slot);
    lease_party_record(act, lease);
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

/* The capability with which it was issued may belong to a newer key than the issuer's. */
static bool holds_payer(const struct act *act, const struct lease *lease)
{
    const struct capability *payer = &act->authority->capabilities[lease->payer];

    return payer->state == CAPABILITY_LIVE && payer->subject == act->actor;
}

static bool is_issuer_or_holder(const struct act *act, const struct lease *lease)
{
    return actor_answers_to(act->authority, act->actor, &lease->issuer) ||
           actor_is_named(act->authority, act->actor, lease_holder(act->authority, lease));
}

static bool is_its_own(const struct act *act, const struct lease *lease)
{
    return holds_payer(act, lease) || is_issuer_or_holder(act, lease);
}

bool lease_is_session(const struct act *act, const struct hash *id)
{
    const struct authority *authority = act->authority;
    uint32_t slot = lease_find_id(authority, id);

    return slot != SLOT_NONE && hash_is_zero(&authority->leases[slot].session) &&
           !lease_has_run_out(authority, &authority->leases[slot], act->time_ms) &&
           is_its_own(act, &authority->leases[slot]);
}

static uint32_t add_slot(const struct act *act, const struct hash *key)
{
    struct table *table = &act->authority->lease_table;
    const struct lease_hint *hint = act->hint;

    if (hint == NULL || hint->resource.size == 0 || !hash_eq(&hint->key, key))
        return table_add(table, key);
    return table_add_hashed(table, key, hint->key_hash);
}

/* A slot and a payer for the act's LeaseIssued. */
static enum outcome find_room(const struct act *act, const struct hash *key, uint32_t *ret_slot,
                              uint32_t *ret_payer)
{
    const struct hash *session = &act->payload->LeaseIssued.session;

    if (!hash_is_zero(session) && !lease_is_session(act, session))
        return OUTCOME_LEASE_NO_SESSION;
    make_room(act->authority, act->derived);
    uint32_t payer = find_payer(act);
    if (payer == SLOT_NONE)
        return OUTCOME_LEASE_SHARE_FULL;
    uint32_t slot = add_slot(act, key);
    if (slot == SLOT_NONE)
        return OUTCOME_STATE_FULL;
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
    uint32_t slot = find_for(act, act->payload->LeaseIssued.resource, &key);
    if (slot != SLOT_NONE && lease_is_over(authority, &authority->leases[slot], act->time_ms))
        expire(authority, act->derived, slot);
}

/* A bundle may replace the lease that it has released: the resource was never free for others. A
 * recall relies on this, because the recalled holder may still be working. */
static bool would_overtake(const struct act *act, const struct hash *key)
{
    const struct queue *queue = lease_queue_find(act->authority, key);

    return queue != NULL && !hash_eq(&queue->released_by, act->bundle);
}

enum outcome lease_issue(const struct act *act)
{
    struct authority *authority = act->authority;
    struct hash key;
    uint32_t slot = find_for(act, act->payload->LeaseIssued.resource, &key);

    if (slot != SLOT_NONE) {
        if (!lease_is_over(authority, &authority->leases[slot], act->time_ms)) {
            note_conflict(act, &authority->leases[slot]);
            return OUTCOME_LEASE_CONFLICT;
        }
        expire(authority, act->derived, slot);
    }
    if (would_overtake(act, &key))
        return OUTCOME_LEASE_CONFLICT;
    uint32_t payer;
    enum outcome outcome = find_room(act, &key, &slot, &payer);
    if (outcome == OUTCOME_APPLIED)
        make(act, slot, payer, 0);
    return outcome;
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

/* The lease that a renewal or release is about. */
static enum outcome look_up(const struct act *act, struct span resource, const struct hash *id,
                            uint32_t *ret_slot)
{
    const struct authority *authority = act->authority;
    struct hash key;
    uint32_t slot = find_for(act, resource, &key);
    const struct lease *lease = slot == SLOT_NONE ? NULL : &authority->leases[slot];

    if (hash_is_zero(id) && (lease == NULL || lease->number < act->bundle_number))
        return OUTCOME_LEASE_UNNAMED;
    if (lease == NULL || (!hash_is_zero(id) && !hash_eq(id, &lease->id)) ||
        lease_is_over(authority, lease, act->time_ms))
        return OUTCOME_LEASE_LOST;
    *ret_slot = slot;
    return OUTCOME_APPLIED;
}

/* The same for events that only the lease's own actor may send. */
static enum outcome look_up_own(const struct act *act, struct span resource, const struct hash *id,
                                uint32_t *ret_slot)
{
    enum outcome outcome = look_up(act, resource, id, ret_slot);

    if (outcome == OUTCOME_APPLIED && !is_its_own(act, &act->authority->leases[*ret_slot]))
        return OUTCOME_LEASE_NOT_HOLDER;
    return outcome;
}

void lease_set_term(struct authority *authority, uint32_t slot, uint64_t renewed_at_ms,
                    uint64_t expires_at_ms)
{
    authority->leases[slot].renewed_at_ms = renewed_at_ms;
    authority->leases[slot].expires_at_ms = expires_at_ms;
    expiry_set(&authority->lease_expiry, slot, lease_due_ms(authority, &authority->leases[slot]));
    put(authority, slot);
}

/* A renewal that was delayed must not cut short what a later one promised. A rewind keeps the span
 * from the renewal to the end, so that has to remain the span of the promise. */
static void extend(const struct act *act, uint32_t slot, uint64_t ttl_ms)
{
    struct lease *lease = &act->authority->leases[slot];
    uint64_t end_ms = end_of(act, ttl_ms);
    bool is_shorter = end_ms < lease->expires_at_ms;
    bool keeps_span = is_shorter && act->authority->rules >= RULES_TIME;

    lease->claim_ttl_ms = 0;
    lease_set_term(act->authority, slot, keeps_span ? lease->renewed_at_ms : act->time_ms,
                   is_shorter ? lease->expires_at_ms : end_ms);
}

static enum outcome renew(const struct act *act, uint64_t grace_ms)
{
    const struct payload_LeaseRenewed *asked = &act->payload->LeaseRenewed;
    uint32_t slot;
    enum outcome outcome = look_up_own(act, asked->resource, &asked->lease_id, &slot);
    if (outcome != OUTCOME_APPLIED)
        return outcome;

    struct lease *lease = &act->authority->leases[slot];
    if (grace_ms != 0 && token_is_recovered(act->authority, lease->token, lease->number))
        return OUTCOME_LEASE_LOST;
    lease->grace_ms = grace_ms;
    lease->n_renewals++;
    extend(act, slot, asked->ttl_ms);
    return OUTCOME_APPLIED;
}

enum outcome lease_renew(const struct act *act)
{
    return renew(act, 0);
}

enum outcome lease_renew_with_grace(const struct act *act)
{
    return renew(act, LEASE_GRACE_ASKED);
}

enum outcome lease_take_up(const struct act *act)
{
    const struct payload_LeaseClaimed *asked = &act->payload->LeaseClaimed;
    uint32_t slot;
    enum outcome outcome = look_up_own(act, asked->resource, &asked->lease_id, &slot);

    if (outcome == OUTCOME_APPLIED && act->authority->leases[slot].claim_ttl_ms != 0)
        extend(act, slot, act->authority->leases[slot].claim_ttl_ms);
    return outcome;
}

enum outcome lease_decline(const struct act *act)
{
    const struct payload_LeaseAbandoned *asked = &act->payload->LeaseAbandoned;
    uint32_t slot;
    enum outcome outcome = look_up_own(act, asked->resource, &asked->lease_id, &slot);

    if (outcome != OUTCOME_APPLIED)
        return outcome;
    if (act->authority->leases[slot].claim_ttl_ms == 0)
        return OUTCOME_LEASE_LOST;
    expire(act->authority, act->derived, slot);
    return OUTCOME_APPLIED;
}

/* An actor above the payer gets the room back, unless the lease can do without it. */
bool lease_may_release(const struct act *act, const struct lease *lease)
{
    return is_issuer_or_holder(act, lease) ||
           (capability_owns_from(act->authority, act->actor, lease->payer) &&
            payer_heir_against(act->authority, lease, act->actor, act->time_ms) == SLOT_NONE &&
            !login_is_vouched_by_signer(act, lease->payer));
}

enum outcome lease_release(const struct act *act)
{
    const struct payload_LeaseReleased *asked = &act->payload->LeaseReleased;
    uint32_t slot;
    enum outcome outcome = look_up(act, asked->resource, &asked->lease_id, &slot);

    if (outcome != OUTCOME_APPLIED)
        return outcome;
    if (!lease_may_release(act, &act->authority->leases[slot]))
        return OUTCOME_LEASE_NOT_HOLDER;
    struct queue *queue = lease_queue_find(act->authority, &act->authority->lease_table.keys[slot]);
    if (queue != NULL)
        queue->released_by = *act->bundle;
    drop(act->authority, slot);
    return OUTCOME_APPLIED;
}
