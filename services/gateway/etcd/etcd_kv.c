/* The calls of the key-value store. */
#include <inttypes.h>
#include <stdio.h>

#include "common/platform/os/log.h"
#include "common/pure/object/object_edit.h"
#include "services/gateway/etcd/etcd_handlers.h"
#include "services/gateway/etcd/etcd_run.h"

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

/* ---- compaction: it stores a floor that all gateways obey, and prunes nothing ---- */

struct compaction {
    struct etcd_request request;
    int64_t revision;
    struct etcd_wait wait;
    struct pending write;
};

static void release_compaction(void *state)
{
    struct compaction *job = state;

    etcd_wait_cancel(&job->wait);
    pending_cancel(&job->write);
    etcd_request_release(&job->request);
}

static void look_at_floor(struct compaction *job)
{
    etcd_mirror_sync(&job->request.memory->mirror, &job->wait, etcd_request_wait_ms(&job->request));
}

static void on_floor_written(void *state, struct apm2_call *call)
{
    Etcd__HeaderResponse response = ETCD__HEADER_RESPONSE__INIT;
    struct compaction *job = state;

    if (etcd_call_failed_with(call, "REVISION_MISMATCH"))
        look_at_floor(job);
    else if (etcd_request_check(&job->request, call))
        etcd_request_answer(&job->request, &response, apm2_call_revision(call));
}

static void write_floor(struct compaction *job, uint64_t if_revision)
{
    UNCLEARED struct object_edits edits;
    struct etcd_name name;
    char value[24];

    (void)snprintf(name.text, sizeof(name.text), "%s" ETCD_COMPACTED_NAME,
                   job->request.parser.prefix);
    (void)snprintf(value, sizeof(value), "%" PRId64, job->revision);
    edits.n = 1;
    edits.list[0] = (struct object_edit){.action = OBJECT_PUT,
                                         .name = log_text(name.text),
                                         .value = log_text(value),
                                         .has_if_revision = true,
                                         .if_revision = if_revision};
    etcd_request_change(&job->request, &edits,
                        (struct etcd_sequel){&job->write, on_floor_written, job});
}

static void on_floor_known(void *state, const struct etcd_error *error)
{
    static const struct etcd_error no_mirror = {
        ETCD_UNIMPLEMENTED,
        "compaction, because the gateway has no mirror of this caller; see its log"};
    struct compaction *job = state;
    const struct etcd_mirror *mirror = &job->request.memory->mirror;
    const struct etcd_compaction last = etcd_mirror_compaction(mirror);

    if (error != NULL || !mirror->is_ready)
        etcd_request_fail(&job->request, error != NULL ? error : &no_mirror);
    else if (job->revision < 0 ||
             (last.written_at != 0 && (uint64_t)job->revision <= last.revision))
        etcd_request_refuse(&job->request, ETCD_COMPACTED);
    else if ((uint64_t)job->revision > job->wait.revision)
        etcd_request_refuse(&job->request, ETCD_FUTURE_REVISION);
    else
        write_floor(job, last.written_at);
}

void etcd_kv_compact(struct exchange *exchange)
{
    struct compaction *job = exchange_keep(exchange, sizeof(*job), release_compaction);

    etcd_request_begin(&job->request, exchange);
    const Etcd__CompactionRequest *asked =
        etcd_request_read(&job->request, &etcd__compaction_request__descriptor);
    if (asked == NULL)
        return;
    job->revision = asked->revision;
    job->wait = (struct etcd_wait){.done = on_floor_known, .state = job};
    look_at_floor(job);
}
