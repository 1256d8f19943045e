/* How leases end without a release: by time, with their session, or with their capability. */
#include "tests/oracle/model/attempt.h"

struct model_lease *model_lease_by_id(const struct model *model, const struct hash *id)
{
    EACH (lease, model->leases)
        if (hash_eq(&lease->id, id))
            return lease;
    return nullptr;
}

uint64_t model_free_ms(const struct model *model, const struct model_lease *lease)
{
    if (lease->has_lost_key)
        return lease->expires_ms;
    return lease->expires_ms + lease->grace_ms + model->parameters.time_ahead_max_ms;
}

void model_remove_lease(struct attempt *attempt, struct model_lease *lease,
                        enum model_change_kind kind, uint64_t seq)
{
    struct model *model = attempt->model;
    struct model_queue *queue = model_queue(model, lease->space, lease->resource);

    if (queue != nullptr && queue->ticket == 0)
        queue->ticket = ++attempt->n_tickets;
    if (queue != nullptr && lease->unclaimed_ttl_ms > 0 &&
        model_free_ms(model, lease) <= model->time_ms)
        queue->calls_waiters = true;
    model_note_loss(model, &lease->key_lease);
    *APPEND(model->changes) = (struct model_change){kind, lease->space, seq, .lease = *lease};
    REMOVE(model->leases, lease);
}

static uint32_t heir_or_payer(const struct model *model, const struct model_lease *lease);

void model_expire_lease(struct attempt *attempt, struct model_lease *lease)
{
    const struct model_lease ended = *lease;

    if (heir_or_payer(attempt->model, lease) == MODEL_NONE)
        model_note_loss(attempt->model, &lease->session);
    model_remove_lease(attempt, lease, LEASE_IS_EXPIRED,
                       DERIVE(attempt, lease->space, LeaseExpired, lease->resource, lease->id,
                              lease->holder, smaller(lease->expires_ms, attempt->model->time_ms)));
    model_delete_key(attempt, &ended);
}

static struct model_lease *peek_expired(const struct attempt *attempt)
{
    const struct told_record told = attempt_peek(attempt);

    return told.type == EVENT_LeaseExpired
               ? model_lease_by_id(attempt->model, &told.payload.LeaseExpired.lease_id)
               : nullptr;
}

/* ---- with a session or a capability ---- */

struct ending {
    struct key ender;
    uint32_t n_capabilities;
};

static bool may_inherit(const struct model *model, uint32_t capability, const void *context)
{
    const struct ending *ending = context;

    return capability < ending->n_capabilities &&
           !model_is_above(model, &ending->ender, capability) &&
           model_has_room_for_lease(model, capability, nullptr);
}

uint32_t model_heir(const struct model *model, const struct model_lease *lease,
                    const struct key *ender, uint32_t n_capabilities)
{
    const struct ending ending = {model_newest_key(model, ender), n_capabilities};
    const struct model_need need = {model_newest_key(model, &lease->issuer), lease->space,
                                    span_of_text("lease/issue"), lease->resource};

    return model_charge(model, need, may_inherit, &ending);
}

static uint32_t heir_or_payer(const struct model *model, const struct model_lease *lease)
{
    const struct model_capability *released = model_released_above(model, lease->payer);

    if (lease->is_released_by_t0)
        return MODEL_NONE;
    return released != nullptr
               ? model_heir(model, lease, &released->releaser, released->n_at_release)
               : lease->payer;
}

/* The capability for which the lease goes on, or MODEL_NONE. */
static uint32_t next_payer(const struct model *model, const struct model_lease *lease)
{
    if (lease->has_lost_key ||
        (!hash_is_zero(&lease->session) && model_lease_by_id(model, &lease->session) == nullptr))
        return MODEL_NONE;
    return heir_or_payer(model, lease);
}

struct span model_member_of_lease(const struct model *model, const struct model_lease *lease)
{
    const uint32_t payer = next_payer(model, lease);

    return payer != MODEL_NONE ? model_member_of(model, payer) : NO_NAME;
}

bool model_is_unsettled(const struct model *model, const struct model_lease *lease)
{
    return next_payer(model, lease) != lease->payer;
}

bool model_is_lost(const struct model *model, const struct model_lease *lease)
{
    return next_payer(model, lease) == MODEL_NONE ||
           (!hash_is_zero(&lease->session) &&
            model_is_lost(model, model_lease_by_id(model, &lease->session)));
}

/* Ends the lease whose end the product records next, or moves any lease to its heir. It may also do
 * nothing and return false, unless a lease must be settled. */
static bool settle_one(struct attempt *attempt)
{
    static struct model_lease *options[MODEL_ENTRIES_MAX + 1];
    struct model *model = attempt->model;
    struct model_lease *told = peek_expired(attempt), *overdue = nullptr;
    uint32_t n = 0;

    if (told != nullptr && next_payer(model, told) == MODEL_NONE)
        options[n++] = told;
    EACH (lease, model->leases) {
        if (model_is_unsettled(model, lease) && next_payer(model, lease) != MODEL_NONE)
            options[n++] = lease;
        overdue = lease->must_settle ? lease : overdue;
    }
    if (overdue == nullptr || n == 0)
        options[n++] = overdue;
    struct model_lease *lease = options[attempt_choose(attempt, n)];
    if (lease == nullptr)
        return false;
    lease->must_settle = false;
    if (next_payer(model, lease) == MODEL_NONE)
        model_expire_lease(attempt, lease);
    else
        lease->payer = next_payer(model, lease);
    return true;
}

void model_settle_some_leases(struct attempt *attempt)
{
    if (settle_one(attempt))
        (void)settle_one(attempt);
}

void model_settle_leases(struct attempt *attempt)
{
    struct model *model = attempt->model;
    /* Older rules search a large table over several blocks. */
    const bool is_prompt = model->rules >= 3 || model->parameters.limits[LIMIT_leases_max] <= 8192;

    EACH (lease, model->leases)
        lease->must_settle = is_prompt && !lease->is_stray && !lease->has_lost_key &&
                             model_is_unsettled(model, lease);
    while (settle_one(attempt))
        continue;
}

/* ---- by time ---- */

void model_note_outage(struct model *model, uint64_t time_ms)
{
    if (time_ms < model->outage_end_ms)
        model->outage_end_ms = 0;
    EACH (lease, model->leases)
        if (time_ms > model_free_ms(model, lease) + 1000)
            model->outage_end_ms = time_ms;
}

static struct model_lease *next_to_expire(const struct attempt *attempt)
{
    const struct model *model = attempt->model;
    struct model_lease *first = peek_expired(attempt);

    EACH (lease, model->leases)
        if (first == nullptr || model_free_ms(model, lease) < model_free_ms(model, first))
            first = lease;
    return first != nullptr && model_free_ms(model, first) <= model->time_ms ? first : nullptr;
}

void model_expire_leases(struct attempt *attempt)
{
    const struct model *model = attempt->model;

    for (struct model_lease *lease; (lease = next_to_expire(attempt)) != nullptr;) {
        if (lease->wants_grace && lease->renewed_ms < model->outage_end_ms &&
            lease->token >= model->recovered_offset &&
            model_free_ms(model, lease) <= model->outage_end_ms + 5000) {
            lease->wants_grace = false;
            lease->grace_ms = model->outage_end_ms - lease->renewed_ms;
        } else {
            model_expire_lease(attempt, lease);
        }
    }
}

void model_rewind_leases(struct model *model)
{
    EACH (lease, model->leases) {
        const uint64_t ttl_ms = lease->expires_ms - lease->renewed_ms;
        lease->renewed_ms =
            smaller(lease->renewed_ms + lease->grace_ms, model->time_ms + AFTER_REWIND_MS);
        lease->expires_ms = lease->renewed_ms + ttl_ms;
        lease->grace_ms = 0;
    }
}
