/*
 * Waiting for a lock, or to be elected: both enter an etcd_queue, and end at its front.
 *
 * A waiter that hangs up is withdrawn. That delete may be ordered late, after the client has asked
 * again and got the lock. So each request writes its key anew, and the delete expects that write.
 */
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/governance/rules.h"
#include "services/gateway/etcd/steps/etcd_owner_check.h"
#include "services/gateway/etcd/steps/etcd_grant.h"
#include "services/gateway/etcd/calls/etcd_handlers.h"
#include "services/gateway/etcd/steps/etcd_queue.h"

/* Of the lease that etcd grants to a request without one. */
constexpr int DEFAULT_TTL_S = 60;
constexpr unsigned WITHDRAWAL_TIMEOUT_MS = 60000;
/* A new key gets the lease of a free lock with a LeaseIssued and a PartyNamed. */
constexpr unsigned RECORDS_OF_GRANT = 2;

struct job {
    struct etcd_queue queue;
    struct etcd_grant grant;
    struct etcd_owner_check owner_check;
    uint64_t entered_until; /* the last revision that belongs to the write of its key */
    Etcd__LeaderKey own;    /* its `rev` is the key's creation revision, or 0 for a new key */
    ProtobufCBinaryData value;
    struct etcd_name name;      /* of its key */
    struct etcd_name before[2]; /* room for that of the key before it */
    uint64_t revision;          /* of this request's put */
    bool is_election, is_waiting;
};

/* ---- withdrawing ---- */

struct withdrawal {
    struct list_link link;
    struct pending pending;
};

static void on_withdrawn(void *state, struct apm2_call *)
{
    struct withdrawal *withdrawal = state;

    list_remove(&withdrawal->link);
    free(withdrawal);
}

void etcd_lock_cancel_withdrawals(struct list *withdrawals)
{
    for (struct list_link *link = withdrawals->first, *next; link != nullptr; link = next) {
        struct withdrawal *withdrawal = OWNER_OF(link, struct withdrawal, link);
        next = link->next;
        pending_cancel(&withdrawal->pending);
        on_withdrawn(withdrawal, nullptr);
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

    if (!apm2_call_change(caller_session(job->queue.request.caller), &transaction, &call, nullptr))
        return;
    struct withdrawal *withdrawal = mem_new(1, sizeof(*withdrawal));
    list_append(&job->queue.request.memory->withdrawals, &withdrawal->link);
    pending_start(&withdrawal->pending, call, on_withdrawn, withdrawal);
}

static void release(void *state)
{
    struct job *job = state;

    etcd_grant_cancel(&job->grant);
    etcd_owner_check_cancel(&job->owner_check);
    if (job->is_waiting)
        withdraw(job);
    etcd_queue_release(&job->queue);
}

/* ---- waiting ---- */

static void on_contenders(void *state, const struct etcd_result *result);

static void list_contenders(void *state)
{
    struct etcd_queue *queue = state;

    etcd_cursor_stop(&queue->cursor);
    etcd_request_extend(&queue->request);
    queue->all.keys_only = true;
    etcd_run_start(&queue->run, &queue->request, &queue->all, on_contenders);
}

/* The cursor only says when to look again. The list decides. */
static void on_news(void *state)
{
    struct etcd_queue *queue = state;
    struct etcd_batch batch;
    enum etcd_cursor_status status = etcd_cursor_next(&queue->cursor, &batch);

    if (status == ETCD_CURSOR_CHANGES)
        list_contenders(queue);
    else if (status != ETCD_CURSOR_NOTHING)
        etcd_queue_try_again(queue, nullptr, list_contenders);
}

static void wait_for(struct job *job, struct span key, uint64_t revision)
{
    struct etcd_request *request = &job->queue.request;

    job->is_waiting = true;
    if (etcd_request_count_waiter(request))
        etcd_queue_follow(
            &job->queue,
            key_space_range(request->parser.space, key, span_of(nullptr, 0), job->before), revision,
            on_news);
}

static void answer(struct job *job, uint64_t revision)
{
    Etcd__CampaignResponse elected = ETCD__CAMPAIGN_RESPONSE__INIT;
    Etcd__LockResponse locked = ETCD__LOCK_RESPONSE__INIT;

    elected.leader = &job->own;
    locked.key = job->own.key;
    etcd_request_answer(&job->queue.request, job->is_election ? &elected.base : &locked.base,
                        revision);
}

/* Was its key the only one when it was written? `listed` is the revision at which it is first. If
 * other records lie between the two, one of them may have freed the lock. */
static bool was_free(const struct job *job, uint64_t listed)
{
    const struct etcd_mirror *mirror = &job->queue.request.memory->mirror;
    const struct etcd_store *store = &mirror->follower.store;
    const struct etcd_range *all = &job->queue.run.op->range;

    if (listed <= job->entered_until)
        return true;
    /* The validators list as of a block's end, and a hand-over takes more records than a grant. */
    if (!job->queue.run.plan.has_mirror)
        return job->own.rev == (int64_t)job->revision &&
               listed == job->entered_until + RECORDS_OF_GRANT &&
               exchange_rules(job->queue.request.exchange) >= RULES_LOCK_KEYS;
    return store->floor <= job->revision && job->revision <= mirror->follower.revision &&
           etcd_store_count(store, all->from, all->to, job->revision) == 1;
}

static void on_contenders(void *state, const struct etcd_result *result)
{
    const Etcd__RangeResponse *all = result->response;
    struct job *job = state;
    size_t i = 0;

    if (result->error != nullptr) {
        etcd_queue_try_again(&job->queue, result->error, list_contenders);
        return;
    }
    while (i < all->n_kvs && !span_eq(etcd_span(all->kvs[i]->key), etcd_span(job->own.key)))
        i++;
    job->is_waiting = false;
    /* Once the key has ended with its lease, anybody can create another one of that name. */
    if (i == all->n_kvs || all->kvs[i]->create_revision != job->own.rev) {
        etcd_request_refuse(&job->queue.request, ETCD_LOCK_EXPIRED);
    } else if (i > 0) {
        wait_for(job, etcd_span(all->kvs[i - 1]->key), result->revision);
    } else {
        /* As in etcd, a free lock's header has the revision at which its key was written. */
        answer(job, was_free(job, result->revision) ? job->revision : result->revision);
    }
}

/* ---- entering ---- */

static void write_key(struct job *job, uint64_t created);

static void write_new_key(void *state)
{
    write_key(state, 0);
}

static void on_entered(void *state, const struct etcd_result *result)
{
    const Etcd__TxnResponse *txn = result->response;
    struct job *job = state;
    const struct etcd_run *run = &job->queue.run;

    if (result->error != nullptr && result->error->kind == ETCD_LEASE_NOT_FOUND) {
        etcd_request_refuse(&job->queue.request, ETCD_LOCK_WITHOUT_LEASE);
    } else if (result->error != nullptr) {
        etcd_request_fail(&job->queue.request, result->error);
    } else if (txn->succeeded) {
        job->revision = result->revision;
        /* A second record follows a transaction that the validators have evaluated. */
        job->entered_until = result->revision + run->plan.is_for_validators;
        job->own.rev = job->own.rev != 0 ? job->own.rev : (int64_t)result->revision;
        list_contenders(job);
    } else {
        const struct etcd_entry entry = etcd_entry_in_the_way(&run->plan, run->op);
        if (etcd_owner_check_allows(&job->owner_check, entry))
            write_key(job, entry.found != nullptr ? entry.found->created_revision : 0);
    }
}

/* Puts the key if it was created at that revision, or with 0 if it does not exist. */
static void write_key(struct job *job, uint64_t created)
{
    Etcd__Compare compare = ETCD__COMPARE__INIT, *compares = &compare;
    Etcd__RequestOp op = ETCD__REQUEST_OP__INIT, *ops = &op;
    Etcd__PutRequest put = ETCD__PUT_REQUEST__INIT;
    Etcd__TxnRequest txn = ETCD__TXN_REQUEST__INIT;

    compare.key = put.key = job->own.key;
    compare.target = ETCD__COMPARE__TARGET__CREATE;
    compare.create_revision = job->own.rev = (int64_t)created;
    put.lease = job->own.lease;
    put.value = job->value;
    op.request_put = &put;
    txn.n_compare = txn.n_success = 1;
    txn.compare = &compares;
    txn.success = &ops;
    etcd_run_start(&job->queue.run, &job->queue.request, &txn, on_entered);
}

static void enter(void *state)
{
    struct job *job = state;
    struct etcd_request *request = &job->queue.request;
    struct buf key;

    job->own.lease = job->grant.lease.id;
    buf_init(&key, EXCHANGE_LARGE_BODY_BYTES_MAX);
    buf_append_span(&key, etcd_span(job->queue.all.key));
    buf_text(&key, etcd_entry_suffix(job->own.lease).text);
    job->own.key = etcd_bytes(etcd_arena_copy(&request->arena, key.data, key.size), key.size);
    buf_release(&key);
    (void)key_space_name(request->parser.space, etcd_span(job->own.key), &job->name);
    job->owner_check = (struct etcd_owner_check){.request = request, .again = write_new_key};
    write_new_key(job);
}

static struct job *begin(struct exchange *exchange)
{
    struct job *job = exchange_keep(exchange, sizeof(*job), release);

    etcd_request_begin(&job->queue.request, exchange);
    return job;
}

static void contend(struct job *job, ProtobufCBinaryData name, int64_t lease)
{
    etcd__leader_key__init(&job->own);
    job->own.name = name;
    etcd_queue_name(&job->queue, name);
    job->grant = (struct etcd_grant){
        .request = &job->queue.request, .done = enter, .state = job, .lease.id = lease};
    if (lease != 0)
        enter(job);
    else
        etcd_grant_issue(&job->grant, 0, DEFAULT_TTL_S);
}

void etcd_lock(struct exchange *exchange)
{
    struct job *job = begin(exchange);
    const Etcd__LockRequest *asked =
        etcd_request_read(&job->queue.request, &etcd__lock_request__descriptor);

    if (asked != nullptr)
        contend(job, asked->name, asked->lease);
}

void etcd_lock_campaign(struct exchange *exchange)
{
    struct job *job = begin(exchange);
    const Etcd__CampaignRequest *asked =
        etcd_request_read(&job->queue.request, &etcd__campaign_request__descriptor);

    if (asked == nullptr)
        return;
    job->is_election = true;
    job->value = asked->value;
    contend(job, asked->name, asked->lease);
}

/* ---- leaving ---- */

static void on_left(void *request, const struct etcd_result *result)
{
    Etcd__HeaderResponse response = ETCD__HEADER_RESPONSE__INIT;

    if (result->error == nullptr)
        etcd_request_answer(request, &response, result->revision);
    else if (result->error->kind == ETCD_EMPTY_KEY)
        etcd_request_refuse(request, ETCD_LOCK_WITHOUT_KEY);
    else
        etcd_request_fail(request, result->error);
}

void etcd_lock_release(struct exchange *exchange)
{
    struct etcd_queue *queue = &begin(exchange)->queue;
    const Etcd__UnlockRequest *asked =
        etcd_request_read(&queue->request, &etcd__unlock_request__descriptor);
    Etcd__DeleteRequest leave = ETCD__DELETE_REQUEST__INIT;

    if (asked == nullptr)
        return;
    leave.key = asked->key;
    etcd_run_start(&queue->run, &queue->request, &leave, on_left);
}
