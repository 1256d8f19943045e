/*
 * A stream of keep-alives. They run at the same time, and are answered in their order.
 *
 * Over JSON the results are sent together, so that a failure has a status. In a stream it would be
 * a message without a TTL, which those clients read as "the lease is gone".
 */
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "services/gateway/etcd/etcd_grant.h"
#include "services/gateway/etcd/etcd_handlers.h"

#define RENEWALS_MAX 256u
/* What the library holds for one, roughly. */
#define RENEWAL_BYTES 4096u

struct renewal {
    struct list_link link;
    struct job *job;
    struct etcd_grant grant;
    bool is_done;
};

struct job {
    struct etcd_request request;
    struct list renewals;
    uint32_t n;
};

static struct renewal *first_of(const struct job *job)
{
    return job->n > 0 ? OWNER_OF(job->renewals.first, struct renewal, link) : NULL;
}

static void drop(struct job *job, struct renewal *renewal)
{
    etcd_grant_cancel(&renewal->grant);
    exchange_refund(job->request.exchange, RENEWAL_BYTES);
    list_remove(&renewal->link);
    job->n--;
    free(renewal);
}

static void release(void *state)
{
    struct job *job = state;

    for (struct list_link *link = job->renewals.first, *next; link != NULL; link = next) {
        next = link->next;
        drop(job, OWNER_OF(link, struct renewal, link));
    }
    etcd_request_release(&job->request);
}

static void go_on(void *state);

static void on_renewed(void *state)
{
    struct renewal *renewal = state;

    renewal->is_done = true;
    go_on(renewal->job);
}

/* False: no message waits. */
static bool start_next(struct job *job)
{
    struct etcd_arena arena = {.blocks = NULL};
    const Etcd__LeaseId *asked =
        etcd_request_next(&job->request, &etcd__lease_id__descriptor, &arena);

    if (asked != NULL) {
        struct renewal *renewal = mem_new(1, sizeof(*renewal));
        renewal->job = job;
        renewal->grant =
            (struct etcd_grant){.request = &job->request, .done = on_renewed, .state = renewal};
        list_append(&job->renewals, &renewal->link);
        job->n++;
        exchange_charge(job->request.exchange, RENEWAL_BYTES);
        etcd_request_extend(&job->request);
        etcd_grant_renew(&renewal->grant, asked->id);
    }
    etcd_arena_release(&arena);
    return asked != NULL;
}

static void go_on(void *state)
{
    struct job *job = state;
    struct etcd_request *request = &job->request;

    for (struct renewal *first; (first = first_of(job)) != NULL && first->is_done;) {
        Etcd__LeaseResponse response = ETCD__LEASE_RESPONSE__INIT;
        response.id = first->grant.lease.id;
        response.ttl = first->grant.is_there ? first->grant.lease.ttl_s : 0;
        etcd_request_send(request, &response, request->memory->revision);
        drop(job, first);
    }
    while (job->n < RENEWALS_MAX && exchange_has_room(request->exchange) &&
           (job->n == 0 || exchange_fits(request->exchange, RENEWAL_BYTES)) && start_next(job))
        continue;
    if (job->n == 0 && etcd_request_has_read_all(request))
        etcd_request_end_stream(request);
}

void etcd_lease_keep_alive(struct exchange *exchange)
{
    struct job *job = exchange_keep(exchange, sizeof(*job), release);

    etcd_request_begin(&job->request, exchange);
    if (etcd_request_listen(&job->request, &etcd__lease_id__descriptor, go_on, go_on))
        go_on(job);
}
