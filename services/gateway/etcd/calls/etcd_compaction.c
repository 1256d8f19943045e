/* A compaction stores a floor that all gateways obey. It prunes nothing, and needs no mirror. */
#include <inttypes.h>
#include <stdio.h>

#include "common/platform/os/log.h"
#include "common/pure/object/object_edit.h"
#include "services/gateway/etcd/calls/etcd_handlers.h"
#include "services/gateway/etcd/request/etcd_request.h"

/* So many writes of the floor expect what they have read. */
constexpr unsigned CONDITIONAL_WRITES_MAX = 8;

struct job {
    struct etcd_request request;
    struct etcd_name name;
    int64_t revision;
    uint64_t present;
    uint32_t n_writes;
    struct pending call;
};

static void read_floor(struct job *job);

static void release(void *state)
{
    struct job *job = state;

    pending_cancel(&job->call);
    etcd_request_release(&job->request);
}

/* Whoever shares the prefix can lower or delete the stored floor. */
static void keep_floor(const struct job *job, uint64_t revision)
{
    struct etcd_mirror *mirror = &job->request.memory->mirror;

    if (mirror->kept_compaction < revision)
        mirror->kept_compaction = revision;
}

/* A compaction is etcd's first remedy for a full store, so it must not fail for lack of room, nor
 * because another caller has a lease or a type on the floor's name. Then only this gateway obeys
 * it. The others still give true answers for the older revisions. */
static void on_written(void *state, struct apm2_call *call)
{
    Etcd__HeaderResponse response = ETCD__HEADER_RESPONSE__INIT;
    struct job *job = state;
    const enum outcome outcome = etcd_call_rejection(call);
    struct apm2_error_detail why;
    const bool is_stored = apm2_call_result(call, &why);

    if (outcome == OUTCOME_REVISION_MISMATCH) {
        read_floor(job);
    } else if (is_stored || outcome == OUTCOME_LEASE_NOT_HOLDER ||
               outcome == OUTCOME_OBJECT_TYPED || etcd_error_of_name(why.error) == ETCD_NO_SPACE) {
        keep_floor(job, (uint64_t)job->revision);
        etcd_request_answer(&job->request, &response,
                            is_stored ? apm2_call_revision(call) : job->present);
    } else {
        etcd_request_fail_for(&job->request, &why);
    }
}

/* The last write expects nothing, or a caller could block it by rewriting the floor all the time.
 */
static void write_floor(struct job *job, uint64_t if_revision)
{
    UNCLEARED struct object_edits edits;
    char value[24];

    const bool is_conditional = ++job->n_writes <= CONDITIONAL_WRITES_MAX;
    (void)snprintf(value, sizeof(value), "%" PRId64, job->revision);
    edits.n = 1;
    edits.list[0] = (struct object_edit){.action = OBJECT_PUT,
                                         .name = log_text(job->name.text),
                                         .value = log_text(value),
                                         .has_if_revision = is_conditional,
                                         .if_revision = is_conditional ? if_revision : 0};
    etcd_request_change(&job->request, &edits, (struct etcd_callback){&job->call, on_written, job});
}

static void on_floor(void *state, struct apm2_call *call)
{
    struct job *job = state;

    if (!etcd_request_check(&job->request, call))
        return;
    const struct apm2_objects *found = apm2_call_objects(call);
    const struct etcd_compaction last = etcd_mirror_read_compaction(
        &job->request.memory->mirror, found->n > 0 ? found->list[0] : nullptr);
    const bool has_compacted = last.written_at != 0 || last.revision != 0;

    job->present = found->revision;
    keep_floor(job, last.revision);
    if (job->revision < 0 || (has_compacted && (uint64_t)job->revision <= last.revision))
        etcd_request_refuse(&job->request, ETCD_COMPACTED);
    else if ((uint64_t)job->revision > job->present)
        etcd_request_refuse(&job->request, ETCD_FUTURE_REVISION);
    else
        write_floor(job, last.written_at);
}

static void read_floor(struct job *job)
{
    etcd_request_list(&job->request, (struct apm2_selection){.name = job->name.text},
                      (struct etcd_callback){&job->call, on_floor, job});
}

void etcd_kv_compact(struct exchange *exchange)
{
    struct job *job = exchange_keep(exchange, sizeof(*job), release);

    etcd_request_begin(&job->request, exchange);
    const Etcd__CompactionRequest *asked =
        etcd_request_read(&job->request, &etcd__compaction_request__descriptor);
    if (asked == nullptr)
        return;
    const char *prefix = caller_prefix(job->request.caller);
    struct etcd_name room[2];
    const struct etcd_range all = etcd_range_below(prefix, room);
    if (!etcd_request_may(&job->request, &all, true)) {
        etcd_request_fail(
            &job->request,
            &(struct etcd_error){ETCD_DENIED,
                                 "only a caller that may write all keys can compact them"});
        return;
    }
    job->revision = asked->revision;
    (void)snprintf(job->name.text, sizeof(job->name.text), "%s" ETCD_COMPACTED_NAME, prefix);
    read_floor(job);
}
