#include "services/gateway/native/proposals.h"

#include <stdio.h>

#include "common/platform/conf/conf.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "services/gateway/native/local_board.h"
#include "services/gateway/native/native_caller.h"
#include "services/gateway/native/operations.h"

constexpr unsigned POLL_MS = 20;
constexpr unsigned FRESH_MS = 1000;
/* Lets a thread that has run out of time say which service did not answer. */
constexpr unsigned GRACE_MS = 200;

/* ---- on the thread ---- */

struct proposal_work {
    char *cluster;
    uint64_t deadline_ms;
    json_t *proposals; /* nullptr: see `detail` */
    struct error_detail detail;
};

static void run_work(void *state)
{
    struct proposal_work *work = state;

    work->proposals = local_board_list(work->cluster, work->deadline_ms, &work->detail);
}

static void release_work(void *state)
{
    struct proposal_work *work = state;

    json_decref(work->proposals);
    free(work->cluster);
    free(work);
}

/* ---- in the loop ---- */

static void note_failure(struct proposal_reader *reader, const char *cause)
{
    (void)snprintf(reader->why.error, sizeof(reader->why.error), "%s",
                   apm_err_name(APM_ERR_UNREACHABLE));
    (void)snprintf(reader->why.text, sizeof(reader->why.text),
                   "the gateway cannot read the proposals: %.250s", cause);
    reader->read_ms = clock_mono_ms();
}

static void collect(void *state)
{
    struct proposal_reader *reader = state;

    if (!blocking_call_is_done(reader->call)) {
        timer_start(&reader->timer, reader->caller, POLL_MS, collect, reader);
        return;
    }
    reader->proposals = reader->work->proposals;
    reader->work->proposals = nullptr;
    reader->read_ms = clock_mono_ms();
    if (reader->proposals == nullptr)
        note_failure(reader, reader->work->detail.text);
    blocking_call_end(&reader->call);
}

static void start_reading(struct proposal_reader *reader, const struct job *job,
                          const char *cluster)
{
    struct proposal_work *work = mem_new(1, sizeof(*work));

    json_decref(reader->proposals);
    reader->proposals = nullptr;
    reader->caller = job->caller;
    reader->deadline_ms = clock_mono_ms() + job->timeout_ms;
    work->deadline_ms = reader->deadline_ms;
    work->cluster = strdup(cluster); /* a reload frees the setting */
    MUST(work->cluster != nullptr);
    reader->call = blocking_call_start(run_work, release_work, work);
    if (reader->call == nullptr) {
        release_work(work);
        note_failure(reader, "it cannot start a thread");
        return;
    }
    reader->work = work;
    timer_start(&reader->timer, reader->caller, POLL_MS, collect, reader);
}

void proposal_reader_stop(struct proposal_reader *reader)
{
    timer_cancel(&reader->timer);
    blocking_call_end(&reader->call);
    json_decref(reader->proposals);
    reader->proposals = nullptr;
}

/* ---- the operation ---- */

static void answer_when_read(void *state)
{
    struct job *job = state;
    const struct proposal_reader *reader = &native_caller_of(job)->proposals;

    if (reader->call != nullptr && clock_mono_ms() >= reader->deadline_ms + GRACE_MS)
        job_refuse(job, APM_ERR_UNREACHABLE,
                   "the gateway has not read the proposals within gateway_timeout");
    else if (reader->call != nullptr)
        timer_start(job->state, job->caller, POLL_MS, answer_when_read, job);
    else if (reader->proposals != nullptr)
        job_answer(job, json_pack("{s:O, s:b}", "proposals", reader->proposals, "confirmed", 0));
    else
        job_fail(job, &reader->why);
}

static void list(struct job *job)
{
    struct proposal_reader *reader = &native_caller_of(job)->proposals;
    const char *cluster = conf_str(exchange_conf(job->exchange), SETTING_gateway_proposals);

    if (!caller_grants_cover(job->grants, "")) {
        job_refuse(job, APM_ERR_DENIED,
                   "proposals concern the whole cluster, so only a caller without a prefix sees "
                   "them");
        return;
    }
    if (cluster[0] == 0) {
        job_refuse(job, APM_ERR_NOT_FOUND,
                   "this gateway does not show proposals, because gateway_proposals is not set");
        return;
    }
    if (reader->call == nullptr &&
        (reader->read_ms == 0 || clock_mono_ms() >= reader->read_ms + FRESH_MS))
        start_reading(reader, job, cluster);
    answer_when_read(job);
}

static void release(struct job *job)
{
    timer_cancel(job->state);
}

static const struct shape shape_proposal = OBJECT_OF(
    "Proposal", MUST_HAVE("id", shape_hash, "As `apm2 governance show` takes it."),
    MUST_HAVE("state", shape_text, "open, approved, void, joining, over, withdrawn or expired."),
    MUST_HAVE("change", shape_text, "What it changes, in words."),
    MUST_HAVE("support", shape_text, "How many have approved it, in words."),
    MUST_HAVE("proposed_by", shape_text, "The validator that published it."),
    MUST_HAVE("expires_ms", shape_number, "It takes effect before this time or never."));
static const struct shape shape_proposals = ARRAY_OF(shape_proposal, 0, 0);
static const struct shape list_output =
    OBJECT_OF("Proposals", MUST_HAVE("proposals", shape_proposals, "Oldest first."),
              MUST_HAVE("confirmed", shape_flag, "Always false: this is one node's word."));

const struct operation op_proposal_list = {
    .id = "listProposals",
    .tag = "Approvals",
    .summary = "List the proposals to change the cluster itself",
    .description = "Needs the gateway's setting gateway_proposals, and a caller without a prefix.",
    .input = &shape_nothing,
    .output = &list_output,
    .run = list,
    .state_size = sizeof(struct timer),
    .release = release,
};
