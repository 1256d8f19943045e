/* The events that issue, renew, claim and release leases. */
#include "tests/oracle/model/attempt.h"

struct model_lease *model_lease(const struct model *model, uint32_t space, struct span resource)
{
    EACH (lease, model->leases)
        if (lease->space == space && span_eq(lease->resource, resource))
            return lease;
    return nullptr;
}

struct hash model_lease_id(const struct attempt *attempt)
{
    struct hash id = attempt->bundle->id;

    id.b[30] = (uint8_t)(attempt->position >> 8);
    id.b[31] = (uint8_t)attempt->position;
    return id;
}

static bool is_etcds_among_members(const struct model *model, const struct model_lease *lease)
{
    const struct span name = lease->resource;

    return model->rules >= 6 && model_is_joint(model, lease->space) && name.size >= 22 &&
           span_eq(span_of(name.data + name.size - 22, 6), span_of_text("#etcd/"));
}

static bool is_issuer_or_holder(const struct model *model, const struct key *key,
                                const struct model_lease *lease)
{
    return model_speaks_for(model, key, &lease->issuer) ||
           (model_is_holder(model, key, lease->holder) && !is_etcds_among_members(model, lease));
}

static bool may_renew(const struct model *model, const struct key *key,
                      const struct model_lease *lease)
{
    const struct model_capability *payer = &model->capabilities.at[lease->payer];

    return is_issuer_or_holder(model, key, lease) ||
           (!payer->is_removed && key_eq(&payer->subject, key));
}

bool model_may_release(const struct attempt *attempt, const struct model_lease *lease)
{
    const struct model *model = attempt->model;
    const struct model_capability *payer = &model->capabilities.at[lease->payer];
    const bool is_voucher =
        payer->login_name.size > 0 && model_speaks_for(model, &attempt->signer, &payer->granter);

    return is_issuer_or_holder(model, &attempt->signer, lease) ||
           (model_is_above(model, &attempt->signer, lease->payer) && !is_voucher &&
            model_heir(model, lease, &attempt->signer, model->capabilities.n) == MODEL_NONE);
}

bool model_is_session(const struct model *model, const struct key *key, const struct hash *id)
{
    const struct model_lease *session = model_lease_by_id(model, id);

    return session != nullptr && hash_is_zero(&session->session) &&
           hash_is_zero(&session->key_lease) && !model_is_lost(model, session) &&
           may_renew(model, key, session);
}

/* ---- new leases ---- */

enum outcome model_give_lease(struct attempt *attempt, const struct model_waiter *waiter,
                              bool is_provisional)
{
    struct model *model = attempt->model;
    const struct payload_LeaseIssued *asked = &waiter->asked;
    const struct model_need need = {waiter->issuer, waiter->space, span_of_text("lease/issue"),
                                    asked->resource};
    struct model_lease lease = {.space = waiter->space,
                                .resource = asked->resource,
                                .holder = asked->holder,
                                .id = waiter->id,
                                .session = asked->session,
                                .issuer = waiter->issuer,
                                .seq = attempt->seq,
                                .issued_ms = model->time_ms,
                                .renewed_ms = model->time_ms,
                                .expires_ms = model->time_ms + asked->ttl_ms};
    const uint32_t n_changes = model->changes.n;

    if (!hash_is_zero(&asked->session) &&
        !model_is_session(model, &waiter->issuer, &asked->session))
        return OUTCOME_LEASE_NO_SESSION;
    REQUIRE(model_check_ttl(model, need, asked->ttl_ms, &asked->session));
    model_settle_some_leases(attempt);
    lease.payer = model_charge(model, need, model_has_room_for_lease, nullptr);
    if (lease.payer == MODEL_NONE)
        return OUTCOME_LEASE_SHARE_FULL;
    if (model_count_free(model, LIMIT_leases_max) == 0)
        return OUTCOME_STATE_FULL;
    model_limit_session(model, need, asked->ttl_ms, &asked->session);
    model_expect_ttl_within_grant(attempt, need, &lease);
    if (is_provisional) {
        const uint64_t claim_ms = smaller(8000, 9000 - model->parameters.time_ahead_max_ms);
        lease.seq = attempt_derive(attempt, lease.space, EVENT_LeaseIssued,
                                   &(union event_payload){.LeaseIssued = *asked});
        lease.unclaimed_ttl_ms = asked->ttl_ms;
        lease.expires_ms = model->time_ms + smaller(asked->ttl_ms, claim_ms);
    }
    lease.is_stray = model_is_unsettled(model, &lease);
    lease.token = model->token_offset + lease.seq;
    *APPEND(model->leases) = lease;
    if (model->rules >= 5 && (is_provisional || model_is_joint(model, lease.space)))
        DERIVE(attempt, lease.space, PartyNamed, .lease_id = lease.id, .token = lease.token,
               .issuer = lease.issuer, .member = model_member_of(model, lease.payer));
    model_name_login(attempt, &lease);

    /* The event's own record precedes those of the leases that have made room for it. */
    struct model_change *change = APPEND(model->changes);
    for (; !is_provisional && INDEX(model->changes, change) > n_changes; change--)
        change[0] = change[-1];
    *change = (struct model_change){LEASE_IS_GRANTED,
                                    lease.space,
                                    lease.seq,
                                    .lease = lease,
                                    .names_party = model->rules >= 5,
                                    .member = model_member_of(model, lease.payer)};
    return OUTCOME_APPLIED;
}

void model_clear_resource(struct attempt *attempt)
{
    struct model_lease *lease =
        model_lease(attempt->model, attempt->space, attempt->payload.LeaseIssued.resource);

    if (lease != nullptr && model_is_lost(attempt->model, lease))
        model_expire_lease(attempt, lease);
}

static bool is_of_recall(struct span holder)
{
    return span_begins(holder, span_of_text("recalled:"));
}

enum outcome model_issue(struct attempt *attempt)
{
    const struct payload_LeaseIssued *asked = &attempt->payload.LeaseIssued;
    const struct model_waiter taker = {.space = attempt->space,
                                       .asked = *asked,
                                       .id = model_lease_id(attempt),
                                       .issuer = attempt->signer};

    if (attempt->model->rules < 3)
        model_clear_resource(attempt);
    const struct model_lease *held = model_lease(attempt->model, attempt->space, asked->resource);
    const struct model_queue *queue = model_queue(attempt->model, attempt->space, asked->resource);
    if (held != nullptr)
        DERIVE(attempt, held->space, LeaseConflict, held->resource, held->id, held->holder,
               asked->holder);
    const struct model_lease *old = &attempt->released;
    const bool is_recall = old->space == attempt->space &&
                           span_eq(old->resource, asked->resource) && is_of_recall(asked->holder);
    if (held != nullptr ||
        (queue != nullptr && !hash_eq(&queue->released_by, &attempt->bundle->id)) ||
        (!is_recall && model_is_awaited(attempt->model, attempt->space, asked->resource, true)))
        return OUTCOME_LEASE_CONFLICT;
    REQUIRE(model_give_lease(attempt, &taker, false));
    if (is_recall) {
        struct model_lease *replacement = model_lease_by_id(attempt->model, &taker.id);
        replacement->key = old->key;
        replacement->key_lease = old->key_lease;
        model_note_loss(attempt->model, &old->session);
        attempt->released.key = NO_NAME;
    }
    return OUTCOME_APPLIED;
}

/* ---- existing leases. All these events begin with the fields of a LeaseReleased. ---- */

static enum outcome find_named(const struct attempt *attempt, struct model_lease **ret_lease)
{
    const struct payload_LeaseReleased *asked = &attempt->payload.LeaseReleased;
    struct model_lease *lease = model_lease(attempt->model, attempt->space, asked->resource);

    if (hash_is_zero(&asked->lease_id)) {
        if (lease == nullptr || lease->seq < attempt->bundle_seq)
            return OUTCOME_LEASE_UNNAMED;
    } else if (lease == nullptr || !hash_eq(&lease->id, &asked->lease_id)) {
        return OUTCOME_LEASE_LOST;
    }
    if (model_is_lost(attempt->model, lease))
        return OUTCOME_LEASE_LOST;
    if (attempt->type == EVENT_LeaseReleased ? !model_may_release(attempt, lease)
                                             : !may_renew(attempt->model, &attempt->signer, lease))
        return OUTCOME_LEASE_NOT_HOLDER;
    *ret_lease = lease;
    return OUTCOME_APPLIED;
}

static void extend(const struct model *model, struct model_lease *lease, uint64_t ttl_ms)
{
    const bool is_longer = model->time_ms + ttl_ms >= lease->expires_ms;

    lease->unclaimed_ttl_ms = 0;
    if (is_longer)
        lease->expires_ms = model->time_ms + ttl_ms;
    if (is_longer || model->rules < 3)
        lease->renewed_ms = model->time_ms;
}

enum outcome model_renew(struct attempt *attempt)
{
    const struct payload_LeaseRenewed *asked = &attempt->payload.LeaseRenewed;
    const struct model_need need = signer_needs(attempt, "lease/renew", asked->resource);
    struct model_lease *lease = nullptr;

    REQUIRE(find_named(attempt, &lease));
    if (lease->is_last_term || (attempt->type == EVENT_LeaseRenewedWithGrace &&
                                lease->token < attempt->model->recovered_offset))
        return OUTCOME_LEASE_LOST;
    REQUIRE(model_check_ttl(attempt->model, need, asked->ttl_ms, &lease->session));
    if (asked->ttl_ms > model_longest_ttl_ms(lease->ttl_max_ms))
        return OUTCOME_LEASE_TTL_TOO_LONG;
    model_limit_session(attempt->model, need, asked->ttl_ms, &lease->session);
    const uint64_t former_end_ms = lease->expires_ms;
    extend(attempt->model, lease, asked->ttl_ms);
    if (lease->expires_ms > former_end_ms)
        model_expect_ttl_within_grant(attempt, need, lease);
    lease->n_renewals++;
    lease->wants_grace = attempt->type == EVENT_LeaseRenewedWithGrace;
    lease->grace_ms = 0;
    return OUTCOME_APPLIED;
}

enum outcome model_release(struct attempt *attempt)
{
    struct model_lease *lease = nullptr;

    REQUIRE(find_named(attempt, &lease));
    struct model_queue *queue = model_queue(attempt->model, lease->space, lease->resource);
    if (queue != nullptr)
        queue->released_by = attempt->bundle->id;
    bool is_loss = !may_renew(attempt->model, &attempt->signer, lease);
    EACH (waiter, attempt->model->waiters)
        if (waiter->space == lease->space && span_eq(waiter->asked.resource, lease->resource)) {
            is_loss |= is_of_recall(waiter->asked.holder);
            break;
        }
    if (is_loss)
        model_note_loss(attempt->model, &lease->session);
    attempt->released = *lease;
    model_remove_lease(attempt, lease, LEASE_IS_RELEASED, attempt->seq);
    return OUTCOME_APPLIED;
}

enum outcome model_claim_or_abandon_grant(struct attempt *attempt)
{
    struct model_lease *lease = nullptr;

    REQUIRE(find_named(attempt, &lease));
    if (lease->unclaimed_ttl_ms == 0)
        return attempt->type == EVENT_LeaseClaimed ? OUTCOME_APPLIED : OUTCOME_LEASE_LOST;
    if (attempt->type == EVENT_LeaseClaimed && lease->is_last_term)
        return OUTCOME_LEASE_LOST;
    if (attempt->type == EVENT_LeaseClaimed)
        extend(attempt->model, lease, lease->unclaimed_ttl_ms);
    else
        model_expire_lease(attempt, lease);
    return OUTCOME_APPLIED;
}
