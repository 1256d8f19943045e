/* Range, put, delete and transaction. */
#include "services/gateway/etcd/calls/etcd_handlers.h"
#include "services/gateway/etcd/steps/etcd_owner_check.h"
#include "services/gateway/etcd/steps/etcd_split_delete.h"

struct job {
    struct etcd_request request;
    struct etcd_run run;
    struct etcd_owner_check owner_check;
    struct etcd_split_delete split;
    const void *message;
};

static void release(void *state)
{
    struct job *job = state;

    etcd_owner_check_cancel(&job->owner_check);
    etcd_split_delete_release(&job->split);
    etcd_run_cancel(&job->run);
    etcd_request_release(&job->request);
}

static void on_done(void *state, const struct etcd_result *result)
{
    struct job *job = state;

    if (job->split.run != nullptr)
        etcd_split_delete_take(&job->split, result);
    else if (result->error != nullptr && etcd_split_delete_can_help(&job->run, result->error))
        etcd_split_delete_start(&job->split, &job->run, job->message);
    else if (result->error != nullptr)
        etcd_request_fail(&job->request, result->error);
    else if (etcd_owner_check_allows(&job->owner_check,
                                     etcd_entry_in_the_way(&job->run.plan, job->run.op)))
        etcd_request_answer(&job->request, result->response, result->revision);
}

static void start(void *state)
{
    struct job *job = state;

    etcd_run_start(&job->run, &job->request, job->message, on_done);
}

static void run(struct exchange *exchange, const ProtobufCMessageDescriptor *type)
{
    struct job *job = exchange_keep(exchange, sizeof(*job), release);

    etcd_request_begin(&job->request, exchange);
    job->request.is_one_run = true;
    job->owner_check = (struct etcd_owner_check){.request = &job->request, .again = start};
    job->message = etcd_request_read(&job->request, type);
    if (job->message != nullptr)
        start(job);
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
