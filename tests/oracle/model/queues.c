/* Waiting for a lease. */
#include "tests/oracle/model/attempt.h"

constexpr unsigned SILENT_MS = 600000;
constexpr unsigned CALLED_MS = 8000;

struct model_queue *model_queue(const struct model *model, uint32_t space, struct span resource)
{
    EACH (queue, model->queues)
        if (queue->space == space && span_eq(queue->resource, resource))
            return queue;
    return nullptr;
}

static struct model_queue *queue_of(const struct model *model, const struct model_waiter *waiter)
{
    return model_queue(model, waiter->space, waiter->asked.resource);
}

static struct model_waiter *first_in(const struct model *model, const struct model_queue *queue)
{
    EACH (waiter, model->waiters)
        if (queue_of(model, waiter) == queue)
            return waiter;
    return nullptr;
}

bool model_is_awaited(const struct model *model, uint32_t space, struct span resource, bool by_key)
{
    EACH (waiter, model->waiters)
        if (waiter->space == space && span_eq(waiter->asked.resource, resource) &&
            (waiter->key.size > 0) == by_key)
            return true;
    return false;
}

void model_remove_waiter(struct attempt *attempt, struct model_waiter *waiter)
{
    struct model *model = attempt->model;
    struct model_queue *queue = queue_of(model, waiter);

    if (waiter->key.size > 0 && waiter == first_in(model, queue) && queue->ticket == 0 &&
        model_lease(model, queue->space, queue->resource) == nullptr)
        queue->ticket = ++attempt->n_tickets;
    REMOVE(model->waiters, waiter);
    if (first_in(model, queue) == nullptr)
        REMOVE(model->queues, queue);
}

/* The key that would get the lease. Zero: nobody has the right any more. */
static struct key owner_of(const struct model *model, const struct model_waiter *waiter)
{
    const struct model_capability *payer = &model->capabilities.at[waiter->payer];
    struct model_need need = {model_newest_key(model, &waiter->issuer), waiter->space,
                              span_of_text("lease/issue"), waiter->asked.resource};

    if (model_may(model, need))
        return need.key;
    need.key = payer->subject;
    return model_allows(payer, need) ? need.key : (struct key){{0}};
}

static uint32_t find_payer(const struct model *model, struct model_need need)
{
    const uint32_t payer = model_charge(model, need, model_has_room_for_lease, nullptr);

    return payer != MODEL_NONE ? payer : model_charge(model, need, nullptr, nullptr);
}

uint32_t model_payer_of_waiter(const struct model *model, const struct model_waiter *waiter)
{
    return find_payer(model,
                      (struct model_need){waiter->issuer, waiter->space,
                                          span_of_text("lease/issue"), waiter->asked.resource});
}

/* For a free resource. Leases that are still to be removed may yet make room. */
static enum outcome check_room(struct attempt *attempt, uint32_t payer)
{
    const struct model *model = attempt->model;
    const bool has_share = model_has_room_for_lease(model, payer, nullptr);

    if (has_share && model_count_free(model, LIMIT_leases_max) > 0)
        return OUTCOME_APPLIED;
    EACH (lease, model->leases)
        if (!lease->is_stray && model_is_unsettled(model, lease))
            return OUTCOME_APPLIED;
    if (attempt->has_released && attempt_choose(attempt, 2) == 0)
        return OUTCOME_APPLIED;
    return has_share ? OUTCOME_STATE_FULL : OUTCOME_LEASE_SHARE_FULL;
}

enum outcome model_check_waiter(struct attempt *attempt, struct model_waiter *waiter,
                                uint32_t n_before)
{
    const struct payload_LeaseIssued *asked = &waiter->asked;
    const struct model *model = attempt->model;

    waiter->payer = model_payer_of_waiter(model, waiter);
    if (!hash_is_zero(&asked->session) &&
        !model_is_session(model, &attempt->signer, &asked->session))
        return OUTCOME_LEASE_NO_SESSION;
    REQUIRE(model_check_ttl(model, signer_needs(attempt, "lease/issue", asked->resource),
                            asked->ttl_ms, &asked->session));
    if (model_lease(model, attempt->space, asked->resource) == nullptr)
        REQUIRE(check_room(attempt, waiter->payer));
    return model_has_room_for_waiter(model, waiter->payer, n_before) ? OUTCOME_APPLIED
                                                                     : OUTCOME_LEASE_QUEUE_FULL;
}

static uint64_t rank_of(const struct model *model, const struct model_waiter *waiter)
{
    return waiter->key.size > 0 ? model_object(model, waiter->space, waiter->key)->fact.created
                                : UINT64_MAX;
}

void model_add_waiter(struct attempt *attempt, const struct model_waiter *waiter)
{
    struct model *model = attempt->model;
    const bool is_free = model_lease(model, waiter->space, waiter->asked.resource) == nullptr;
    uint32_t at = model->waiters.n;

    if (queue_of(model, waiter) == nullptr)
        *APPEND(model->queues) = (struct model_queue){waiter->space, waiter->asked.resource,
                                                      .ticket = is_free ? ++attempt->n_tickets : 0};
    for (uint32_t i = model->waiters.n; i-- > 0 && waiter->key.size > 0;)
        if (queue_of(model, &model->waiters.at[i]) == queue_of(model, waiter) &&
            rank_of(model, &model->waiters.at[i]) > rank_of(model, waiter))
            at = i;
    struct model_waiter *slot = APPEND(model->waiters);
    for (; slot > model->waiters.at + at; slot--)
        slot[0] = slot[-1];
    *slot = *waiter;
}

enum outcome model_await(struct attempt *attempt)
{
    struct model_waiter waiter = {.space = attempt->space,
                                  .asked = attempt->payload.LeaseIssued,
                                  .id = model_lease_id(attempt),
                                  .issuer = attempt->signer,
                                  .since_ms = attempt->model->time_ms,
                                  .expires_ms = attempt->model->time_ms + SILENT_MS};

    REQUIRE(model_check_waiter(attempt, &waiter, 0));
    model_add_waiter(attempt, &waiter);
    return OUTCOME_APPLIED;
}

enum outcome model_claim_or_abandon(struct attempt *attempt)
{
    const struct payload_LeaseClaimed *asked = &attempt->payload.LeaseClaimed;
    struct model *model = attempt->model;
    struct model_waiter *named = nullptr;

    EACH (waiter, model->waiters)
        if (hash_eq(&waiter->id, &asked->lease_id) && waiter->key.size == 0 &&
            queue_of(model, waiter) == model_queue(model, attempt->space, asked->resource))
            named = waiter;
    if (named == nullptr)
        return model_claim_or_abandon_grant(attempt);
    const struct key owner = owner_of(model, named);
    if (!key_eq(&owner, &attempt->signer) &&
        !model_is_holder(model, &attempt->signer, named->asked.holder))
        return OUTCOME_LEASE_NOT_HOLDER;
    if (attempt->type == EVENT_LeaseAbandoned) {
        model_remove_waiter(attempt, named);
        return OUTCOME_APPLIED;
    }
    if (model->capabilities.at[named->payer].state != ROW_LIVE) {
        const uint32_t payer =
            find_payer(model, signer_needs(attempt, "lease/issue", asked->resource));
        if (!model_has_room_for_waiter(model, payer, 0))
            return OUTCOME_LEASE_QUEUE_FULL;
        named->payer = payer;
    }
    named->is_called = false;
    named->expires_ms = model->time_ms + SILENT_MS;
    return OUTCOME_APPLIED;
}

static struct model_queue *next_to_serve(const struct model *model)
{
    struct model_queue *next = nullptr;

    EACH (queue, model->queues)
        if (queue->ticket > 0 && (next == nullptr || queue->ticket < next->ticket))
            next = queue;
    return next;
}

static void serve(struct attempt *attempt, struct model_queue *queue)
{
    struct model *model = attempt->model;
    struct model_waiter *first = first_in(model, queue);

    queue->ticket = 0;
    if (model_lease(model, queue->space, queue->resource) != nullptr)
        return;
    struct model_waiter due = *first;
    due.issuer = owner_of(model, first);
    if (!key_is_zero(&due.issuer) && model_give_lease(attempt, &due, true) == OUTCOME_APPLIED) {
        if (due.key.size > 0)
            model_give_to_key(model, model_lease(model, queue->space, queue->resource), due.key);
    } else if (due.key.size > 0) {
        model_note_loss(model, &due.asked.session);
        return;
    } else {
        queue->ticket = ++attempt->n_tickets;
    }
    model_remove_waiter(attempt, first);
}

void model_serve_queues(struct attempt *attempt)
{
    struct model *model = attempt->model;

    for (uint32_t i = model->waiters.n; i-- > 0;) {
        struct model_waiter *waiter = &model->waiters.at[i];
        const struct hash *session = &waiter->asked.session;
        if (waiter->expires_ms <= model->time_ms ||
            (!hash_is_zero(session) && model_lease_by_id(model, session) == nullptr))
            model_remove_waiter(attempt, waiter);
    }
    for (struct model_queue *queue; (queue = next_to_serve(model)) != nullptr;)
        serve(attempt, queue);
    EACH (waiter, model->waiters) {
        if (!queue_of(model, waiter)->calls_waiters)
            continue;
        waiter->is_called = true;
        if (waiter->key.size == 0)
            waiter->expires_ms = smaller(waiter->expires_ms, model->time_ms + CALLED_MS);
    }
    EACH (queue, model->queues)
        queue->calls_waiters = false;
}

void model_rewind_waiters(struct model *model)
{
    EACH (waiter, model->waiters)
        if (waiter->key.size == 0)
            waiter->expires_ms =
                smaller(waiter->expires_ms, model->time_ms + AFTER_REWIND_MS +
                                                (waiter->is_called ? CALLED_MS : SILENT_MS));
}
