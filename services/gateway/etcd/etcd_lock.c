/*
 * etcd's lock service. Each contender has the key NAME/LEASE, and the oldest key holds the lock.
 * Clients that follow this recipe with plain keys therefore share the locks.
 *
 * A waiter that hangs up is withdrawn. That delete may be ordered late, after the client has asked
 * again and got the lock. So each request writes its key anew, and the delete expects that write.
 */
#include <inttypes.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "services/gateway/etcd/etcd_grant.h"
#include "services/gateway/etcd/etcd_handlers.h"

/* Of the lease that etcd grants to a request without one. */
#define DEFAULT_TTL_S 60
#define OUTAGE_PAUSE_MS 500u
#define WITHDRAWAL_TIMEOUT_MS 60000u

struct job {
    struct etcd_request request;
    struct etcd_grant grant;
    struct span lock;
    struct etcd_name stem, name, lease; /* `stem` begins the names of all contenders */
    uint64_t revision;                  /* of this request's put */
    bool is_counted, is_waiting;
    struct pending pending;
    struct timer pause;
    struct apm2_watch *watch;
};

/* ---- withdrawing ---- */

struct withdrawal {
    struct list_link link;
    struct pending pending;
};

static void on_withdrawn(void *state, struct apm2_call *call)
{
    struct withdrawal *withdrawal = state;

    (void)call;
    list_remove(&withdrawal->link);
    free(withdrawal);
}

void etcd_lock_cancel_withdrawals(struct list *withdrawals)
{
    for (struct list_link *link = withdrawals->first, *next; link != NULL; link = next) {
        struct withdrawal *withdrawal = OWNER_OF(link, struct withdrawal, link);
        next = link->next;
        pending_cancel(&withdrawal->pending);
        on_withdrawn(withdrawal, NULL);
    }
}

/* If it fails, the key ends with its lease. */
static void withdraw(const struct job *job)
{
    const struct apm2_transaction transaction = {
        .size = sizeof(transaction),
        .expectations =
            &(struct apm2_expectation){.name = job->name.text, .revision = job->revision},
        .n_expectations = 1,
        .changes = &(struct apm2_change){.name = job->name.text, .is_delete = true},
        .n_changes = 1,
        .timeout_ms = WITHDRAWAL_TIMEOUT_MS,
    };
    struct apm2_call *call;

    if (!apm2_call_change(caller_session(job->request.caller), &transaction, &call, NULL))
        return;
    struct withdrawal *withdrawal = mem_new(1, sizeof(*withdrawal));
    list_append(&job->request.memory->withdrawals, &withdrawal->link);
    pending_start(&withdrawal->pending, call, on_withdrawn, withdrawal);
}

static void release(void *state)
{
    struct job *job = state;

    etcd_grant_cancel(&job->grant);
    pending_cancel(&job->pending);
    timer_cancel(&job->pause);
    if (job->watch != NULL)
        apm2_watch_close(&job->watch);
    if (job->is_waiting)
        withdraw(job);
    etcd_request_release(&job->request);
}

/* ---- waiting ---- */

static void on_contenders(void *state, struct apm2_call *call);

static void list_contenders(void *state)
{
    struct job *job = state;

    if (job->watch != NULL)
        apm2_watch_close(&job->watch);
    etcd_request_extend(&job->request);
    etcd_request_list(&job->request,
                      (struct apm2_selection){.prefix = job->stem.text, .omits_values = true},
                      (struct etcd_sequel){&job->pending, on_contenders, job});
}

static void list_later(struct job *job)
{
    timer_start(&job->pause, job->request.caller, OUTAGE_PAUSE_MS, list_contenders, job);
}

/* The watch only says when to look again. The list decides. */
static void on_news(void *state, struct apm2_call *call)
{
    struct job *job = state;
    const struct apm2_item *item;

    (void)call;
    if (apm2_watch_next(job->watch, 0, &item, NULL))
        list_contenders(job);
    else
        list_later(job);
}

static void wait_for(struct job *job, const char *name, uint64_t revision)
{
    char from[24];
    const struct apm2_watch_options options = {
        .size = sizeof(options), .resource = name, .from = from};
    struct apm2_call *call;

    job->is_waiting = true;
    job->is_counted = job->is_counted || exchange_count_watch(job->request.exchange);
    if (!job->is_counted) {
        exchange_refuse(job->request.exchange, REFUSAL_TOO_MANY,
                        "this caller has too many watches and waiters for locks; close some");
        return;
    }
    (void)snprintf(from, sizeof(from), "%" PRIu64, revision + 1);
    if (apm2_watch_objects(caller_session(job->request.caller), &options, &job->watch, NULL) &&
        apm2_call_watch(job->watch, &call, NULL))
        pending_start(&job->pending, call, on_news, job);
    else
        list_later(job);
}

static void on_contenders(void *state, struct apm2_call *call)
{
    struct job *job = state;
    const struct apm2_objects *all = apm2_call_objects(call);
    const struct apm2_object *own = NULL, *before = NULL;
    struct apm2_error_detail why;

    if (!apm2_call_result(call, &why)) {
        enum etcd_error_kind kind = etcd_error_of_name(why.error);
        if (kind == ETCD_UNAVAILABLE || kind == ETCD_UNDECIDED)
            list_later(job);
        else
            etcd_request_fail_for(&job->request, &why);
        return;
    }
    for (size_t i = 0; i < all->n; i++)
        if (strcmp(all->list[i]->name, job->name.text) == 0)
            own = all->list[i];
    for (size_t i = 0; own != NULL && i < all->n; i++)
        if (all->list[i]->created_revision < own->created_revision &&
            (before == NULL || all->list[i]->created_revision > before->created_revision))
            before = all->list[i];
    job->is_waiting = false;
    if (own == NULL) {
        etcd_request_refuse(&job->request, ETCD_LOCK_EXPIRED);
    } else if (before != NULL) {
        wait_for(job, before->name, all->revision);
    } else {
        etcd_request_begin_answer(&job->request, all->revision);
        etcd_json_key(&job->request.json, "key", job->name.text);
        etcd_request_end_answer(&job->request);
    }
}

/* ---- the routes ---- */

static void on_entered(void *state, struct apm2_call *call)
{
    struct job *job = state;

    job->revision = apm2_call_revision(call);
    if (etcd_call_failed_with(call, "LEASE_LOST"))
        etcd_request_refuse(&job->request, ETCD_LOCK_WITHOUT_LEASE);
    else if (etcd_request_check(&job->request, call))
        list_contenders(job);
}

static void change(struct job *job, struct apm2_change change, pending_fn *done)
{
    change.name = job->name.text;
    etcd_request_change(&job->request,
                        (struct apm2_transaction){.changes = &change, .n_changes = 1},
                        (struct etcd_sequel){&job->pending, done, job});
}

static void enter(struct job *job, int64_t lease)
{
    struct etcd_parser *parser = &job->request.parser;
    struct buf key;

    buf_init(&key, EXCHANGE_BODY_BYTES_MAX);
    buf_append_span(&key, job->lock);
    buf_char(&key, '/');
    (void)etcd_parse_name(parser, buf_span(&key), &job->stem);
    buf_printf(&key, "%s%" PRIx64, lease < 0 ? "-" : "",
               lease < 0 ? -(uint64_t)lease : (uint64_t)lease);
    (void)etcd_parse_name(parser, buf_span(&key), &job->name);
    (void)etcd_parse_lease(parser, lease, &job->lease);
    buf_release(&key);
    if (etcd_request_is_valid(&job->request))
        change(job, (struct apm2_change){.value = "", .lease = job->lease.text}, on_entered);
}

static void on_granted(void *state)
{
    struct job *job = state;

    enter(job, job->grant.lease.id);
}

static struct job *begin(struct exchange *exchange)
{
    struct job *job = exchange_keep(exchange, sizeof(*job), release);

    etcd_request_begin(&job->request, exchange);
    return job;
}

void etcd_lock(struct exchange *exchange)
{
    struct job *job = begin(exchange);
    struct etcd_request *request = &job->request;
    int64_t lease = etcd_field_number(&request->fields, exchange_json(exchange), "lease");

    job->lock = etcd_field_bytes(&request->fields, exchange_json(exchange), "name");
    if (lease != 0) {
        enter(job, lease);
        return;
    }
    job->grant.request = request;
    job->grant.done = on_granted;
    job->grant.state = job;
    etcd_grant_issue(&job->grant, 0, DEFAULT_TTL_S);
}

static void on_left(void *state, struct apm2_call *call)
{
    struct job *job = state;

    if (!etcd_request_check(&job->request, call))
        return;
    etcd_request_begin_answer(&job->request, apm2_call_revision(call));
    etcd_request_end_answer(&job->request);
}

void etcd_lock_release(struct exchange *exchange)
{
    struct job *job = begin(exchange);
    struct etcd_request *request = &job->request;
    const struct span key = etcd_field_bytes(&request->fields, exchange_json(exchange), "key");

    if (key.size == 0)
        etcd_fields_fail(&request->fields, ETCD_LOCK_WITHOUT_KEY);
    (void)etcd_parse_name(&request->parser, key, &job->name);
    if (etcd_request_is_valid(request))
        change(job, (struct apm2_change){.is_delete = true}, on_left);
}
