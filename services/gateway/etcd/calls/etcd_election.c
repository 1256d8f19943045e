/* The calls of an election, except the campaign, which is a wait for a lock. */
#include <stdio.h>
#include <string.h>

#include "services/gateway/etcd/calls/etcd_handlers.h"
#include "services/gateway/etcd/steps/etcd_queue.h"

struct job {
    struct etcd_queue queue;
    bool is_resigning;
    struct etcd_range range; /* of all candidates */
    struct etcd_name leader; /* empty: there is none */
    int64_t told_revision;
};

static struct job *begin(struct exchange *exchange)
{
    struct job *job = exchange_keep(exchange, sizeof(*job), etcd_queue_release);

    etcd_request_begin(&job->queue.request, exchange);
    return job;
}

/* ---- the leader's calls ---- */

static void on_acted(void *state, const struct etcd_result *result)
{
    Etcd__HeaderResponse response = ETCD__HEADER_RESPONSE__INIT;
    const Etcd__TxnResponse *txn = result->response;
    struct job *job = state;

    if (result->error != nullptr)
        etcd_request_fail(&job->queue.request, result->error);
    else if (txn->succeeded || job->is_resigning)
        etcd_request_answer(&job->queue.request, &response, result->revision);
    else
        etcd_request_refuse(&job->queue.request, ETCD_NOT_ELECTED);
}

/* Puts or deletes the leader's key, if that is still the one of its campaign. */
static void act(struct job *job, const Etcd__LeaderKey *leader, ProtobufCBinaryData value)
{
    Etcd__Compare compare = ETCD__COMPARE__INIT, *compares = &compare;
    Etcd__RequestOp op = ETCD__REQUEST_OP__INIT, *ops = &op;
    Etcd__DeleteRequest resign = ETCD__DELETE_REQUEST__INIT;
    Etcd__PutRequest put = ETCD__PUT_REQUEST__INIT;
    Etcd__TxnRequest txn = ETCD__TXN_REQUEST__INIT;

    if (leader == nullptr) {
        etcd_request_refuse(&job->queue.request, ETCD_NO_LEADER_KEY);
        return;
    }
    compare.key = put.key = resign.key = leader->key;
    compare.target = ETCD__COMPARE__TARGET__CREATE;
    compare.create_revision = leader->rev;
    put.value = value;
    put.lease = leader->lease;
    if (job->is_resigning)
        op.request_delete_range = &resign;
    else
        op.request_put = &put;
    txn.n_compare = txn.n_success = 1;
    txn.compare = &compares;
    txn.success = &ops;
    etcd_run_start(&job->queue.run, &job->queue.request, &txn, on_acted);
}

void etcd_election_proclaim(struct exchange *exchange)
{
    struct job *job = begin(exchange);
    const Etcd__ProclaimRequest *asked =
        etcd_request_read(&job->queue.request, &etcd__proclaim_request__descriptor);

    if (asked != nullptr)
        act(job, asked->leader, asked->value);
}

void etcd_election_resign(struct exchange *exchange)
{
    struct job *job = begin(exchange);
    const Etcd__ResignRequest *asked =
        etcd_request_read(&job->queue.request, &etcd__resign_request__descriptor);

    job->is_resigning = true;
    if (asked != nullptr)
        act(job, asked->leader, etcd_bytes(nullptr, 0));
}

/* ---- asking who leads ---- */

static void find_leader(struct etcd_queue *queue, etcd_run_fn *done)
{
    etcd_cursor_stop(&queue->cursor);
    etcd_request_extend(&queue->request);
    queue->all.limit = 1;
    etcd_run_start(&queue->run, &queue->request, &queue->all, done);
}

static void ask(struct exchange *exchange, etcd_run_fn *done)
{
    struct job *job = begin(exchange);
    struct etcd_queue *queue = &job->queue;
    const Etcd__LeaderRequest *asked =
        etcd_request_read(&queue->request, &etcd__leader_request__descriptor);

    if (asked == nullptr)
        return;
    etcd_queue_name(queue, asked->name);
    job->range = etcd_parse_range(&queue->request.parser, etcd_span(queue->all.key),
                                  etcd_span(queue->all.range_end));
    find_leader(queue, done);
}

static void on_leader(void *request, const struct etcd_result *result)
{
    Etcd__LeaderResponse response = ETCD__LEADER_RESPONSE__INIT;
    const Etcd__RangeResponse *first = result->response;

    if (result->error != nullptr) {
        etcd_request_fail(request, result->error);
    } else if (first->n_kvs == 0) {
        etcd_request_refuse(request, ETCD_NOBODY_ELECTED);
    } else {
        response.kv = first->kvs[0];
        etcd_request_answer(request, &response, result->revision);
    }
}

void etcd_election_leader(struct exchange *exchange)
{
    ask(exchange, on_leader);
}

/* ---- observing ---- */

static void on_observed(void *state, const struct etcd_result *result);

static void look_again(void *queue)
{
    find_leader(queue, on_observed);
}

static void tell(struct job *job, Etcd__KeyValue *kv, uint64_t revision)
{
    Etcd__LeaderResponse response = ETCD__LEADER_RESPONSE__INIT;

    response.kv = kv;
    (void)key_space_name(job->queue.request.parser.space, etcd_span(kv->key), &job->leader);
    if (kv->mod_revision != job->told_revision)
        etcd_request_send(&job->queue.request, &response, revision);
    job->told_revision = kv->mod_revision;
}

/* False: the leader has gone. */
static bool take_change(struct job *job, const struct etcd_version *change)
{
    struct etcd_arena arena = {.blocks = nullptr};
    const char *name = change->object.name;

    if (job->leader.text[0] != 0 ? strcmp(name, job->leader.text) != 0
                                 : !etcd_range_has(&job->range, name))
        return true;
    if (change->is_delete)
        return false;
    const struct key_form form =
        key_space_form_of_key(job->queue.request.parser.space, etcd_span(job->queue.all.key));
    Etcd__KeyValue kv = etcd_message_kv(&arena, &form, &change->object);
    tell(job, &kv, change->object.revision);
    etcd_arena_release(&arena);
    return true;
}

static void on_news(void *state)
{
    struct job *job = state;
    struct etcd_queue *queue = &job->queue;
    struct etcd_batch batch;

    if (!queue->cursor.is_started)
        return;
    if (!exchange_has_room(queue->request.exchange)) {
        etcd_cursor_pause(&queue->cursor);
        return;
    }
    if (!exchange_has_bulk_room(queue->request.exchange)) {
        etcd_cursor_wake_in(&queue->cursor, EXCHANGE_BULK_PAUSE_MS);
        return;
    }
    enum etcd_cursor_status status = etcd_cursor_next(&queue->cursor, &batch);
    if (status == ETCD_CURSOR_COMPACTED || status == ETCD_CURSOR_FAILED)
        etcd_queue_try_again(queue, nullptr, look_again);
    if (status != ETCD_CURSOR_CHANGES)
        return;
    size_t i = 0;
    while (i < batch.n && take_change(job, batch.changes[i]))
        i++;
    if (i < batch.n)
        look_again(queue);
    else
        etcd_cursor_wake_in(&queue->cursor, 0);
}

static void on_observed(void *state, const struct etcd_result *result)
{
    const Etcd__RangeResponse *first = result->response;
    struct job *job = state;

    if (result->error != nullptr) {
        etcd_queue_try_again(&job->queue, result->error, look_again);
        return;
    }
    if (!etcd_request_begin_stream(&job->queue.request, on_news))
        return;
    job->leader.text[0] = 0;
    if (first->n_kvs > 0)
        tell(job, first->kvs[0], result->revision);
    etcd_queue_follow(&job->queue, job->range, result->revision, on_news);
}

void etcd_election_observe(struct exchange *exchange)
{
    ask(exchange, on_observed);
}
