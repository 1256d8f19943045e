/* Leases: acquiring, renewing, releasing and reading them. */
#include <stdlib.h>

#include "common/pure/base/must.h"
#include "services/gateway/native/grant.h"

#define TAG "Leases"
/* Each queue is a read of its own. */
constexpr unsigned QUEUES_MAX = 100;

static const struct shape shape_grant =
    OBJECT_OF("Grant", MUST_HAVE("resource", shape_text, "The leased resource."), GRANT_MEMBERS);

static const struct shape shape_waiter =
    OBJECT_OF("Waiter", MUST_HAVE("holder", shape_text, "The waiter's name."),
              MUST_HAVE("lease_id", shape_hash, "The id of its place, and later of its lease."),
              MAY_HAVE("member", shape_text, "In a joint namespace: the member that waits."),
              MUST_HAVE("since_ms", shape_number, "When it took its place."));
static const struct shape shape_queue = ARRAY_OF(shape_waiter, 0, 0);
static const struct shape shape_lease_state = ONE_OF("held", "ending");

static const struct shape shape_lease = OBJECT_OF(
    "Lease", MUST_HAVE("resource", shape_text, "The leased resource."),
    MUST_HAVE("holder", shape_text, "The holder's name."),
    MUST_HAVE("state", shape_lease_state, "`ending`: it has expired, and still keeps others out."),
    MUST_HAVE("id", shape_hash, "The `lease_id` of its grant."),
    MUST_HAVE("token", shape_number, "Its fencing token."),
    MUST_HAVE("issued_ms", shape_number, "When it was granted."),
    MUST_HAVE("renewed_ms", shape_number, "When it was last renewed."),
    MUST_HAVE("expires_ms", shape_number, "When the holder has to stop."),
    MUST_HAVE("free_ms", shape_number, "When others can get the resource."),
    MUST_HAVE("ttl_ms", shape_number, "The ttl that it, or its session, got last."),
    MUST_HAVE("renewals", shape_number, "How often it was renewed."),
    MUST_HAVE("issuer", shape_hash, "The key that asked for it."),
    MAY_HAVE("member", shape_text, "In a joint namespace: the member that holds it."),
    MAY_HAVE("capability", shape_text, "The capability for which it counts."),
    MAY_HAVE("seq", shape_number, "The record that granted it."),
    MAY_HAVE("session", shape_hash, "The `id` of the lease with which it ends."),
    MAY_HAVE("members", shape_number, "How many leases end with it."),
    MAY_HAVE("provisional", shape_flag, "It was granted to a waiter that has not claimed it yet."),
    MAY_HAVE("waiters", shape_number, "How many wait for the resource."),
    MAY_HAVE("queue", shape_queue, "The first 32 waiters, in their order."));

/* ---- acquire, renew, release ---- */

static void on_granted(struct job *job, struct apm2_call *call)
{
    grant_answer(job, call, json_pack("{s:s}", "resource", job_text(job, "resource")));
}

static void acquire(struct job *job)
{
    grant_acquire(job, job_text(job, "resource"), on_granted);
}

static const struct shape acquire_input = OBJECT_OF(
    "AcquireLease", MUST_HAVE("resource", shape_name, "What to lease. It needs no setup."),
    MAY_HAVE("holder", shape_holder, "A name for others to see; the caller's by default."),
    MAY_HAVE("ttl_ms", shape_ttl,
             "How long it lasts without a renewal. The default is 10 s, or with a session as long "
             "as the session."),
    MAY_HAVE("wait_ms", shape_wait, "How long to wait in the queue; not at all by default."),
    MAY_HAVE("session", shape_session, "The lease ends with this session at the latest."));

const struct operation op_lease_acquire = {
    .id = "acquireLease",
    .tag = TAG,
    .summary = "Acquire a lease",
    .description = "Waiters get the lease in the order in which they asked. LEASE_CONFLICT means "
                   "that another holder has it, also when `wait_ms` is over. A waiter that hangs "
                   "up leaves the queue, unless it gave an Idempotency-Key: then its repeat waits "
                   "in the same place.",
    .input = &acquire_input,
    .output = &shape_grant,
    .run = acquire,
};

static void renew(struct job *job)
{
    const struct grant_name name = grant_name_of_lease(job->input);

    grant_renew(job, &name, on_granted);
}

static const struct shape renew_input =
    OBJECT_OF("RenewLease", MUST_HAVE("resource", shape_name, "The leased resource."),
              MUST_HAVE("lease_id", shape_hash, "The grant, so that no later one is affected."),
              MUST_HAVE("ttl_ms", shape_ttl, "How long it is to last from now."));

const struct operation op_lease_renew = {
    .id = "renewLease",
    .tag = TAG,
    .summary = "Renew a lease",
    .description = "A renewal never shortens a lease. LEASE_LOST means that it has ended.",
    .input = &renew_input,
    .output = &shape_grant,
    .is_renewal = true,
    .run = renew,
    .state_size = sizeof(struct grant_name),
};

static void release(struct job *job)
{
    const struct grant_name name = grant_name_of_lease(job->input);

    grant_release(job, &name);
}

const struct operation op_lease_release = {
    .id = "releaseLease",
    .tag = TAG,
    .summary = "Release a lease",
    .description =
        "The resource is free at once. LEASE_LOST means that the lease had ended before.",
    .input = &shape_grant_name,
    .output = &shape_applied,
    .run = release,
};

/* ---- get ---- */

static json_t *queue_question(const json_t *object)
{
    return json_pack("{s:O, s:b}", "resource", json_object_get(object, "resource"), "queue", 1);
}

static void copy_queue(const json_t *answer, json_t *lease)
{
    (void)json_object_update_new(lease, json_pack("{s:O*, s:O*}", "waiters",
                                                  json_object_get(answer, "waiters"), "queue",
                                                  json_object_get(answer, "queue")));
}

static void on_got(struct job *job, struct apm2_call *call)
{
    json_t *answer = job_json_of(job, call);
    if (answer == nullptr)
        return;
    json_t *lease = json_array_get(json_object_get(answer, "leases"), 0);

    if (lease != nullptr) {
        copy_queue(answer, lease);
        job_answer(job, json_incref(lease));
    } else {
        job_refuse(job, APM_ERR_NOT_FOUND, "%s is not leased", job_text(job, "resource"));
    }
    json_decref(answer);
}

static void get(struct job *job)
{
    job_ask(job, "leases", queue_question(job->input), on_got);
}

static const struct shape get_input =
    OBJECT_OF(nullptr, MUST_HAVE("resource", shape_name, "The resource's name."));

const struct operation op_lease_get = {
    .id = "getLease",
    .tag = TAG,
    .summary = "Show the lease on one resource, and its waiters",
    .description = "NOT_FOUND means that the resource is free.",
    .input = &get_input,
    .output = &shape_lease,
    .run = get,
};

/* ---- list ---- */

struct queue_read {
    struct pending pending;
    struct job *job;
    json_t *lease; /* a row of the page */
};

struct lease_page {
    json_t *page;
    uint32_t n_open;
    struct queue_read reads[QUEUES_MAX];
};

static void release_page(struct job *job)
{
    struct lease_page *self = job->state;

    for (uint32_t i = 0; i < QUEUES_MAX; i++)
        pending_cancel(&self->reads[i].pending);
    json_decref(self->page);
}

static void on_queue(void *state, struct apm2_call *call)
{
    const struct queue_read *read = state;
    struct job *job = read->job;
    struct lease_page *self = job->state;

    if (!apm2_call_result(call, &job->why)) {
        job_fail(job, &job->why);
        return;
    }
    json_t *answer = job_json_of(job, call);
    if (answer == nullptr)
        return;
    copy_queue(answer, read->lease);
    json_decref(answer);
    if (--self->n_open == 0)
        job_answer(job, json_incref(self->page));
}

static bool ask_for_queue(struct job *job, struct queue_read *read)
{
    json_t *args = queue_question(read->lease);
    char *text = json_dumps(args, JSON_COMPACT);
    const struct apm2_question question = {"leases", text, job->timeout_ms};
    struct apm2_call *call = nullptr;
    bool is_started = apm2_call_ask(job->session, &question, &call, &job->why);

    if (is_started)
        pending_start(&read->pending, call, on_queue, read);
    free(text);
    json_decref(args);
    return is_started;
}

static void add_queues(struct job *job, struct apm2_call *call)
{
    struct lease_page *self = job->state;

    self->page = job_json_of(job, call);
    if (self->page == nullptr)
        return;
    const json_t *leases = json_object_get(self->page, "leases");
    MUST(json_array_size(leases) <= QUEUES_MAX);
    for (; self->n_open < json_array_size(leases); self->n_open++) {
        struct queue_read *read = &self->reads[self->n_open];
        read->job = job;
        read->lease = json_array_get(leases, self->n_open);
        if (!ask_for_queue(job, read)) {
            job_fail(job, &job->why);
            return;
        }
    }
    if (self->n_open == 0)
        job_answer(job, json_incref(self->page));
}

static void list(struct job *job)
{
    bool has_queues = job_flag(job, "queues");
    uint64_t limit = job_number(job, "limit", PAGE_ROWS_DEFAULT);
    const struct apm2_window window = {
        .verb = "leases",
        .prefix = job_prefix(job),
        .after = job_text(job, "after"),
        .limit = (uint32_t)(has_queues && limit > QUEUES_MAX ? QUEUES_MAX : limit),
        .timeout_ms = job->timeout_ms,
    };

    if (window.prefix != nullptr)
        job_await(job, apm2_call_window(job->session, &window, &job->call, &job->why),
                  has_queues ? add_queues : job_pass_json);
}

static const struct shape list_input = OBJECT_OF(
    nullptr, MAY_HAVE("prefix", shape_prefix, "Only resources whose names begin with this."),
    PAGE_INPUT_MEMBERS,
    MAY_HAVE("queues", shape_flag, "Add each lease's waiters. A page then has at most 100 rows."));
static const struct shape shape_leases = ARRAY_OF(shape_lease, 0, 0);
static const struct shape list_output = OBJECT_OF(
    "LeasePage", MUST_HAVE("leases", shape_leases, "Ordered by resource."), WINDOW_MEMBERS);

const struct operation op_lease_list = {
    .id = "listLeases",
    .tag = TAG,
    .summary = "List the leases in force",
    .input = &list_input,
    .output = &list_output,
    .run = list,
    .state_size = sizeof(struct lease_page),
    .release = release_page,
};
