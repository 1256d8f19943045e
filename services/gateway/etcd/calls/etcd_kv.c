/* Range, put, delete and transaction. */
#include "services/gateway/etcd/calls/etcd_handlers.h"
#include "services/gateway/etcd/steps/etcd_adoption.h"
#include "services/gateway/etcd/steps/etcd_sweep.h"

struct job {
    struct etcd_request request;
    struct etcd_run run;
    struct etcd_adoption adoption;
    struct etcd_sweep sweep;
    const void *message;
};

static void release(void *state)
{
    struct job *job = state;

    etcd_adoption_cancel(&job->adoption);
    etcd_sweep_release(&job->sweep);
    etcd_run_cancel(&job->run);
    etcd_request_release(&job->request);
}

static void on_done(void *state, const struct etcd_result *result)
{
    struct job *job = state;

    if (job->sweep.run != nullptr)
        etcd_sweep_take(&job->sweep, result);
    else if (result->error != nullptr && etcd_sweep_can_help(&job->run, result->error))
        etcd_sweep_start(&job->sweep, &job->run, job->message);
    else if (result->error != nullptr)
        etcd_request_fail(&job->request, result->error);
    else if (etcd_adoption_allows(&job->adoption,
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
    job->adoption = (struct etcd_adoption){.request = &job->request, .again = start};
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
