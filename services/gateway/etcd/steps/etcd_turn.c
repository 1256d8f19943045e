#include "services/gateway/etcd/steps/etcd_turn.h"

#include <stdio.h>

/* For how long the lease lasts if no key takes it over, as after the client has hung up. */
constexpr unsigned TAKE_OVER_WITHIN_MS = 8000;

struct etcd_turn_wait {
    struct etcd_grant grant;
    struct pending pending;
    struct etcd_lock_name lock;
    char resource[EVENT_RESOURCE_MAX + 1];
};

static const struct etcd_error lease_not_found = {.kind = ETCD_LEASE_NOT_FOUND};

void etcd_turn_cancel(struct etcd_turn *turn)
{
    if (turn->wait == nullptr)
        return;
    etcd_grant_cancel(&turn->wait->grant);
    pending_cancel(&turn->wait->pending);
}

static void on_acquired(void *state, struct apm2_call *call)
{
    struct etcd_turn *turn = state;

    etcd_request_extend(turn->request);
    if (etcd_call_rejection(call) == OUTCOME_LEASE_NO_SESSION)
        turn->done(turn->state, &lease_not_found);
    else if (etcd_request_check(turn->request, call))
        turn->done(turn->state, nullptr);
}

static void acquire(void *state)
{
    struct etcd_turn *turn = state;
    struct etcd_turn_wait *wait = turn->wait;
    struct etcd_request *request = turn->request;
    const struct apm2_acquisition options = {.resource = wait->resource,
                                             .holder = wait->lock.holder,
                                             .ttl_ms = TAKE_OVER_WITHIN_MS,
                                             .session = wait->grant.lease.grant,
                                             .wait_ms = EVENT_TTL_MAX_MS,
                                             .timeout_ms = etcd_request_left_ms(request)};
    struct apm2_error_detail why;
    struct apm2_call *call;

    if (!wait->grant.is_there)
        turn->done(turn->state, &lease_not_found);
    else if (apm2_call_acquire(caller_session(request->caller), &options, &call, &why))
        pending_start(&wait->pending, call, on_acquired, turn);
    else
        etcd_request_fail_for(request, &why);
}

static struct etcd_lock_name lock_of(const struct apm2_change *change)
{
    return etcd_name_of_lock(span_of_text(change->name),
                             span_of_text(change->lease != nullptr ? change->lease : ""));
}

static void begin(struct etcd_turn *turn, const struct apm2_change *key)
{
    struct etcd_request *request = turn->request;

    if (turn->wait == nullptr)
        turn->wait = etcd_arena_new(&request->arena, 1, sizeof(*turn->wait));
    struct etcd_turn_wait *wait = turn->wait;
    wait->lock = lock_of(key);
    (void)snprintf(wait->resource, sizeof(wait->resource), "%.*s", (int)wait->lock.resource.size,
                   key->name);
    wait->grant = (struct etcd_grant){.request = request, .done = acquire, .state = turn};
    if (etcd_request_count_waiter(request))
        etcd_grant_find(&wait->grant, etcd_name_to_lease(request->parser.prefix, key->lease));
}

bool etcd_turn_await(struct etcd_turn *turn, const struct etcd_plan *plan)
{
    static const struct etcd_error several = {
        ETCD_UNIMPLEMENTED,
        "a transaction cannot wait for several locks at once; take one after the other"};
    const struct apm2_change *key = nullptr;
    uint32_t n_keys = 0;

    for (uint32_t i = 0; i < plan->n_changes; i++)
        if (plan->ranges[i] == nullptr && lock_of(&plan->changes[i]).resource.size > 0) {
            key = &plan->changes[i];
            n_keys++;
        }
    if (n_keys > 1)
        turn->done(turn->state, &several);
    else if (n_keys == 1)
        begin(turn, key);
    return n_keys > 0;
}
