/* Range, put, delete and transaction. */
#include "services/gateway/etcd/calls/etcd_handlers.h"
#include "services/gateway/etcd/steps/etcd_run.h"

struct job {
    struct etcd_request request;
    struct etcd_run run;
};

static void release(void *state)
{
    struct job *job = state;

    etcd_run_cancel(&job->run);
    etcd_request_release(&job->request);
}

static void on_done(void *request, const struct etcd_result *result)
{
    if (result->error != NULL)
        etcd_request_fail(request, result->error);
    else
        etcd_request_answer(request, result->response, result->revision);
}

static void run(struct exchange *exchange, const ProtobufCMessageDescriptor *type)
{
    struct job *job = exchange_keep(exchange, sizeof(*job), release);

    etcd_request_begin(&job->request, exchange);
    job->request.is_one_run = true;
    const void *message = etcd_request_read(&job->request, type);
    if (message != NULL)
        etcd_run_start(&job->run, &job->request, message, on_done);
}

void etcd_kv_range(struct exchange *exchange)
{
    run(exchange, &etcd__range_request__descriptor);
}

void etcd_kv_put(struct exchange *exchange)
{
    run(exchange, &etcd__put_request__descriptor);
}

void etcd_kv_delete(struct exchange *exchange)
{
    run(exchange, &etcd__delete_request__descriptor);
}

void etcd_kv_txn(struct exchange *exchange)
{
    run(exchange, &etcd__txn_request__descriptor);
}
