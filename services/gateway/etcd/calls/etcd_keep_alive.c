/*
 * A stream of keep-alives. They wait for the beat, run at the same time, and are answered in their
 * order.
 *
 * A lease has one renewal under way at a time. It answers the keep-alives of all streams that were
 * read before it began, so each lasts its TTL from its arrival, and none misses a revocation.
 *
 * Over JSON the results are sent together, so that a failure has a status. In a stream it would be
 * a message without a TTL, which those clients read as "the lease is gone".
 */
#include <search.h>
#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "services/gateway/etcd/plan/etcd_beat.h"
#include "services/gateway/etcd/steps/etcd_grant.h"
#include "services/gateway/etcd/calls/etcd_handlers.h"

/* So many of a stream's oldest keep-alives may start a renewal. */
constexpr unsigned ACTIVE_MAX = 1024;
/* A stream is read far beyond them, so that repeats are known before their renewal begins. */
constexpr unsigned KEEP_ALIVES_MAX = 131072;
constexpr unsigned READS_PER_TURN = 1024;
/* What the library holds for one renewal, roughly. */
constexpr unsigned RENEWAL_BYTES = 4096;

/* It exists while a keep-alive refers to it. */
struct lease {
    int64_t id;                  /* first, for etcd_id_order */
    struct list served;          /* keep-alives that the renewal under way will answer */
    struct list active, passive; /* those that wait for the next one */
    struct keep_alive *owner;    /* whose stream runs the renewal; nullptr: none is under way */
    struct etcd_grant *grant;
};

struct keep_alive {
    struct list_link in_job, in_lease;
    struct job *job;
    struct lease *lease; /* nullptr: it has its answer */
    int64_t id, ttl_s;
};

#define KEEP_ALIVE_BYTES (sizeof(struct keep_alive) + sizeof(struct lease))

struct job {
    struct etcd_request request;
    struct list active, passive; /* together in the order of their arrival */
    uint32_t n_active, n;
    struct etcd_beat beat;
    uint64_t due_ms; /* of the most urgent passive one, which takes all others along */
    struct timer turn, due;
};

static void go_on(void *state);

static void go_on_soon(struct job *job)
{
    timer_start(&job->turn, job->request.caller, 0, go_on, job);
}

/* ---- one lease ---- */

static struct lease *find_or_add(struct etcd_memory *memory, int64_t id)
{
    void **place = (void **)tfind(&id, &memory->renewals, etcd_id_order);

    if (place != nullptr)
        return *place;
    struct lease *lease = mem_new(1, sizeof(*lease));
    lease->id = id;
    place = (void **)tsearch(lease, &memory->renewals, etcd_id_order);
    MUST(place != nullptr);
    return lease;
}

static void on_renewed(void *state);

/* Starts the lease's next renewal if one is due, or frees the lease if nothing waits for it. */
static void settle(struct etcd_memory *memory, struct lease *lease)
{
    if (lease->owner != nullptr)
        return;
    if (lease->active.first != nullptr) {
        lease->owner = OWNER_OF(lease->active.first, struct keep_alive, in_lease);
        list_append_all(&lease->served, &lease->active);
        list_append_all(&lease->served, &lease->passive);
        lease->grant = mem_new(1, sizeof(*lease->grant));
        *lease->grant = (struct etcd_grant){
            .request = &lease->owner->job->request, .done = on_renewed, .state = lease};
        exchange_charge(lease->grant->request->exchange, RENEWAL_BYTES);
        etcd_grant_renew(lease->grant, lease->id);
    } else if (lease->passive.first == nullptr) {
        (void)tdelete(lease, &memory->renewals, etcd_id_order);
        free(lease);
    }
}

static void end_renewal(struct lease *lease)
{
    exchange_refund(lease->grant->request->exchange, RENEWAL_BYTES);
    etcd_grant_cancel(lease->grant);
    free(lease->grant);
    lease->grant = nullptr;
    lease->owner = nullptr;
}

static void on_renewed(void *state)
{
    struct lease *lease = state;
    struct etcd_memory *memory = lease->grant->request->memory;

    while (lease->served.first != nullptr) {
        struct keep_alive *served = OWNER_OF(lease->served.first, struct keep_alive, in_lease);
        list_remove(&served->in_lease);
        served->lease = nullptr;
        served->ttl_s = lease->grant->exists ? lease->grant->lease.ttl_s : 0;
        if (served->job->active.first == &served->in_job)
            go_on_soon(served->job);
    }
    end_renewal(lease);
    if (lease->active.first != nullptr)
        etcd_request_extend(
            &OWNER_OF(lease->active.first, struct keep_alive, in_lease)->job->request);
    settle(memory, lease);
}

/* ---- one stream ---- */

/* If it runs a renewal, another stream that waits for it takes over. */
static void drop(struct job *job, struct keep_alive *keep_alive)
{
    struct lease *lease = keep_alive->lease;

    list_remove(&keep_alive->in_job);
    list_remove(&keep_alive->in_lease);
    if (lease != nullptr && lease->owner == keep_alive) {
        end_renewal(lease);
        list_append_all(&lease->active, &lease->served);
    }
    if (lease != nullptr)
        settle(job->request.memory, lease);
    exchange_refund(job->request.exchange, KEEP_ALIVE_BYTES);
    job->n--;
    free(keep_alive);
}

/* The newest go first, so that none takes over from an older one of this stream. */
static void release(void *state)
{
    struct job *job = state;

    list_append_all(&job->active, &job->passive);
    for (struct list_link *link = job->active.last, *previous; link != nullptr; link = previous) {
        previous = link->previous;
        drop(job, OWNER_OF(link, struct keep_alive, in_job));
    }
    timer_cancel(&job->turn);
    timer_cancel(&job->due);
    etcd_request_release(&job->request);
}

static void send_answers(struct job *job)
{
    for (struct list_link *link = job->active.first, *next; link != nullptr; link = next) {
        struct keep_alive *first = OWNER_OF(link, struct keep_alive, in_job);
        Etcd__LeaseResponse response = ETCD__LEASE_RESPONSE__INIT;
        if (first->lease != nullptr || !exchange_has_room(job->request.exchange))
            return;
        next = link->next;
        response.id = first->id;
        response.ttl = first->ttl_s;
        etcd_request_send(&job->request, &response, job->request.memory->revision);
        etcd_beat_answer(&job->beat, clock_mono_ms());
        job->n_active--;
        drop(job, first);
    }
}

static void note_arrival(struct job *job, int64_t id)
{
    const struct etcd_lease lease = etcd_grant_recall(job->request.memory, id);
    const uint64_t wall_ms = clock_wall_ms();
    const struct etcd_beat_arrival arrival = {.now_ms = clock_mono_ms(),
                                              .wall_ms = wall_ms,
                                              .is_alone = job->n == 0,
                                              .ttl_s = lease.ttl_s,
                                              .age_ms = (uint32_t)wall_ms - lease.renewed_ms};
    const uint64_t due_ms = etcd_beat_arrive(&job->beat, &arrival);

    if (job->passive.first == nullptr || due_ms < job->due_ms)
        job->due_ms = due_ms;
}

/* False: no message waits, or there is no room for it. Reading leaves memory for the renewals. */
static bool read_next(struct job *job)
{
    struct etcd_arena arena = {.blocks = nullptr};
    const uint64_t n_renewals = job->n < ACTIVE_MAX ? job->n : ACTIVE_MAX;

    if (job->n >= KEEP_ALIVES_MAX ||
        (job->n > 0 && !exchange_fits(job->request.exchange, n_renewals * RENEWAL_BYTES)))
        return false;
    const Etcd__LeaseId *asked =
        etcd_request_next(&job->request, &etcd__lease_id__descriptor, &arena);
    if (asked != nullptr) {
        note_arrival(job, asked->id);
        struct keep_alive *keep_alive = mem_new(1, sizeof(*keep_alive));
        *keep_alive = (struct keep_alive){
            .job = job, .lease = find_or_add(job->request.memory, asked->id), .id = asked->id};
        list_append(&job->passive, &keep_alive->in_job);
        list_append(&keep_alive->lease->passive, &keep_alive->in_lease);
        job->n++;
        exchange_charge(job->request.exchange, KEEP_ALIVE_BYTES);
    }
    etcd_arena_release(&arena);
    return asked != nullptr;
}

static void activate_next(struct job *job)
{
    struct keep_alive *next = OWNER_OF(job->passive.first, struct keep_alive, in_job);

    list_append(&job->active, &next->in_job);
    etcd_request_extend(&job->request);
    if (job->n_active++ == 0 && next->lease == nullptr)
        go_on_soon(job);
    if (next->lease == nullptr || next->in_lease.list != &next->lease->passive)
        return;
    list_append(&next->lease->active, &next->in_lease);
    settle(job->request.memory, next->lease);
}

/* A client that has closed its side of the stream waits for nothing else. */
static void activate_due(struct job *job)
{
    const struct etcd_request *request = &job->request;
    const uint64_t now_ms = clock_mono_ms();

    if (job->passive.first != nullptr && now_ms < job->due_ms &&
        !etcd_request_has_read_all(request)) {
        timer_start(&job->due, request->caller, job->due_ms - now_ms, go_on, job);
        return;
    }
    while (job->passive.first != nullptr && job->n_active < ACTIVE_MAX &&
           exchange_has_room(request->exchange) &&
           (job->n_active == 0 || exchange_fits(request->exchange, RENEWAL_BYTES)))
        activate_next(job);
}

static void go_on(void *state)
{
    struct job *job = state;
    struct etcd_request *request = &job->request;
    uint32_t n_read = 0;

    send_answers(job);
    while (n_read < READS_PER_TURN && read_next(job))
        n_read++;
    if (n_read == READS_PER_TURN)
        go_on_soon(job);
    activate_due(job);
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
