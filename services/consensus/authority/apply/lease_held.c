#include "services/consensus/authority/apply/lease_held.h"

#include "common/pure/event/lease_id.h"
#include "common/pure/governance/rules.h"
#include "services/consensus/authority/apply/lease_ahead.h"
#include "services/consensus/authority/apply/lease_end.h"
#include "services/consensus/authority/lease/lease_entry.h"
#include "services/consensus/authority/lease/lease_queue.h"
#include "services/consensus/authority/lease/lease_session.h"
#include "services/consensus/authority/object/lock_link.h"
#include "services/consensus/authority/lookup/lease_rights.h"
#include "services/consensus/authority/lookup/lease_time.h"
#include "services/consensus/authority/state/token.h"
#include "services/consensus/authority/lookup/lease_ttl.h"

/* The lease that a renewal or release is about. */
static enum outcome look_up(const struct act *act, struct span resource, const struct hash *id,
                            uint32_t *ret_slot)
{
    const struct authority *authority = act->authority;
    struct hash key;
    uint32_t slot = lease_ahead_find(act, resource, &key);
    const struct lease *lease = slot == SLOT_NONE ? nullptr : &authority->leases[slot];

    if (hash_is_zero(id) && (lease == nullptr || lease->number < act->bundle_number))
        return OUTCOME_LEASE_UNNAMED;
    if (lease == nullptr || (!hash_is_zero(id) && !hash_eq(id, &lease->id)) ||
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

    if (outcome == OUTCOME_APPLIED && !lease_is_own(act, &act->authority->leases[*ret_slot]))
        return OUTCOME_LEASE_NOT_HOLDER;
    return outcome;
}

/* A renewal that was delayed must not cut short what a later one promised. A rewind keeps the span
 * from the renewal to the end, so that has to remain the span of the promise. */
static void extend(const struct act *act, uint32_t slot, uint64_t ttl_ms)
{
    struct lease *lease = &act->authority->leases[slot];
    uint64_t end_ms = lease_end_after(act, ttl_ms);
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
    if (lease->is_last_term)
        return OUTCOME_LEASE_LOST;
    if (grace_ms != 0 && token_is_recovered(act->authority, lease->token, lease->number))
        return OUTCOME_LEASE_LOST;
    const struct ttl_verdict ttl =
        lease_ttl_judge(act, (struct ttl_request){EVENT_LeaseRenewed, asked->resource,
                                                  asked->ttl_ms, &lease->session});
    if (!ttl.is_allowed || (lease->ttl_max_ms != 0 && asked->ttl_ms > lease->ttl_max_ms))
        return OUTCOME_LEASE_TTL_TOO_LONG;
    if (ttl.session_max_ms != 0)
        lease_limit_session(act->authority, &lease->session, ttl.session_max_ms);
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

    if (outcome != OUTCOME_APPLIED || act->authority->leases[slot].claim_ttl_ms == 0)
        return outcome;
    if (act->authority->leases[slot].is_last_term)
        return OUTCOME_LEASE_LOST;
    extend(act, slot, act->authority->leases[slot].claim_ttl_ms);
    return OUTCOME_APPLIED;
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
    lease_expire_now(act->authority, act->derived, slot);
    return OUTCOME_APPLIED;
}

/* Where a bundle has only one event, a recall takes the first place before it releases. */
static bool is_recall_waiting(const struct authority *authority, const struct queue *queue)
{
    return queue != nullptr &&
           span_begins_with(place_holder(&authority->queues.places[queue->first]),
                            span_of_text(LEASE_RECALL_LABEL));
}

enum outcome lease_release(const struct act *act)
{
    struct authority *authority = act->authority;
    const struct payload_LeaseReleased *asked = &act->payload->LeaseReleased;
    uint32_t slot;
    enum outcome outcome = look_up(act, asked->resource, &asked->lease_id, &slot);

    if (outcome != OUTCOME_APPLIED)
        return outcome;
    const struct lease *lease = &authority->leases[slot];
    if (!lease_may_release(act, lease))
        return OUTCOME_LEASE_NOT_HOLDER;
    const struct hash *resource = &authority->lease_table.keys[slot];
    struct queue *queue = lease_queue_find(authority, resource);
    if (queue != nullptr)
        queue->released_by = *act->bundle;
    if (!hash_is_zero(&lease->session) &&
        (!lease_is_own(act, lease) || is_recall_waiting(authority, queue)))
        lease_session_note_loss(authority, &lease->session);
    *act->vacancy =
        (struct vacancy){true, *resource, lease->session, lock_link_untie(authority, slot)};
    lease_drop(authority, slot);
    return OUTCOME_APPLIED;
}

void lease_close_vacancy(const struct act *act)
{
    if (!act->vacancy->is_open)
        return;
    act->vacancy->is_open = false;
    lease_delete_key(act->authority, act->derived, act->vacancy->key);
}
