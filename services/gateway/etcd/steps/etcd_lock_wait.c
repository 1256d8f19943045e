/* Queues a request for the lease that has a lock's name, so that it may then create its key.
 * etcd_lock_wait.h describes the states. */
#include "services/gateway/etcd/steps/etcd_lock_wait.h"

#include <stdio.h>

/* The TTL of the lock's lease. Normally the repeated put creates the key well within this time, and
 * the key takes over the lock. If not, as when the client has hung up, the lease expires. */
constexpr unsigned TAKE_OVER_WITHIN_MS = 8000;

struct etcd_lock_wait_state {
    struct etcd_grant grant;
    struct pending pending;
    struct etcd_lock_name lock;
    char resource[EVENT_RESOURCE_MAX + 1];
};

static const struct etcd_error lease_not_found = {.kind = ETCD_LEASE_NOT_FOUND};

void etcd_lock_wait_cancel(struct etcd_lock_wait *lock_wait)
{
    if (lock_wait->wait == nullptr)
        return;
    etcd_grant_cancel(&lock_wait->wait->grant);
    pending_cancel(&lock_wait->wait->pending);
}

static void on_acquired(void *state, struct apm2_call *call)
{
    struct etcd_lock_wait *lock_wait = state;

    /* The time in the queue does not count against the request's timeout. */
    etcd_request_extend(lock_wait->request);
    if (etcd_call_rejection(call) == OUTCOME_LEASE_NO_SESSION)
        lock_wait->done(lock_wait->state, &lease_not_found);
    else if (etcd_request_check(lock_wait->request, call))
        lock_wait->done(lock_wait->state, nullptr);
}

/* Runs when the search for the grant has ended. It queues for the lock's lease, for as long as the
 * validators allow. */
static void acquire(void *state)
{
    struct etcd_lock_wait *lock_wait = state;
    struct etcd_lock_wait_state *wait = lock_wait->wait;
    struct etcd_request *request = lock_wait->request;
    const struct apm2_acquisition options = {.resource = wait->resource,
                                             .holder = wait->lock.holder,
                                             .ttl_ms = TAKE_OVER_WITHIN_MS,
                                             .session = wait->grant.lease.grant,
                                             .wait_ms = EVENT_TTL_MAX_MS,
                                             .timeout_ms = etcd_request_left_ms(request)};
    struct apm2_error_detail why;
    struct apm2_call *call;

    if (!wait->grant.exists)
        lock_wait->done(lock_wait->state, &lease_not_found);
    else if (apm2_call_acquire(caller_session(request->caller), &options, &call, &why))
        pending_start(&wait->pending, call, on_acquired, lock_wait);
    else
        etcd_request_fail_for(request, &why);
}

/* Returns the lock whose key this change puts. The result's `resource` is the beginning of the
 * key's name, or empty if the change is not the put of a lock's key. */
static struct etcd_lock_name lock_of(const struct apm2_change *change)
{
    return etcd_name_of_lock(span_of_text(change->name),
                             span_of_text(change->lease != nullptr ? change->lease : ""));
}

static void begin(struct etcd_lock_wait *lock_wait, const struct apm2_change *key)
{
    struct etcd_request *request = lock_wait->request;

    if (lock_wait->wait == nullptr)
        lock_wait->wait = etcd_arena_new(&request->arena, 1, sizeof(*lock_wait->wait));
    struct etcd_lock_wait_state *wait = lock_wait->wait;
    wait->lock = lock_of(key);
    (void)snprintf(wait->resource, sizeof(wait->resource), "%.*s", (int)wait->lock.resource.size,
                   key->name);
    wait->grant = (struct etcd_grant){.request = request, .done = acquire, .state = lock_wait};
    /* A waiter counts against the caller's limit of watches. Beyond it, the request has failed. */
    if (etcd_request_count_waiter(request))
        etcd_grant_find(&wait->grant, etcd_name_to_lease(request->parser.prefix, key->lease));
}

bool etcd_lock_wait_start(struct etcd_lock_wait *lock_wait, const struct etcd_plan *plan)
{
    static const struct etcd_error several = {
        ETCD_UNIMPLEMENTED,
        "a transaction cannot wait for several locks at once; take one after the other"};
    const struct apm2_change *key = nullptr;
    uint32_t n_keys = 0;

    for (uint32_t i = 0; i < plan->n_changes; i++)
        /* A change with an entry in `ranges` deletes a range, so it creates no key. */
        if (plan->ranges[i] == nullptr && lock_of(&plan->changes[i]).resource.size > 0) {
            key = &plan->changes[i];
            n_keys++;
        }
    if (n_keys > 1)
        lock_wait->done(lock_wait->state, &several);
    else if (n_keys == 1)
        begin(lock_wait, key);
    return n_keys > 0;
}
