/* Range, put, delete and transaction: does the reads and the write that etcd_plan asks for. */
#include <sodium.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "services/gateway/etcd/etcd_handlers.h"

/* A request is small while it has few items and each of its lists is short. Large ones take turns,
 * which bounds the memory that one caller's reads can fill. */
#define SMALL_ITEMS_MAX 16u
#define SMALL_LIST_BYTES_MAX (64u * 1024u)
#define LARGE_REQUESTS_MAX 2u
#define LARGE_BYTES_MAX EXCHANGE_ANSWER_BYTES_MAX
#define TURN_PAUSE_MS 5u
#define PAUSE_MAX_MS 100u

struct reading {
    struct pending pending;
    struct job *job;
};

struct job {
    struct etcd_request request;
    struct etcd_op *op;
    struct etcd_plan plan;
    struct reading *readings; /* one for each of the plan's reads */
    size_t n_awaited, n_bytes;
    struct pending write;
    struct timer pause;
    uint32_t n_retries;
    bool is_write_denied, is_large;
};

static void advance(struct job *job);

static void forget_reads(struct job *job)
{
    for (size_t i = 0; i < job->plan.n_reads; i++) {
        struct etcd_read *read = &job->plan.reads[i];
        pending_cancel(&job->readings[i].pending);
        free(read->objects);
        read->objects = NULL;
        read->is_done = false;
    }
    job->n_bytes = job->n_awaited = 0;
}

static void release(void *state)
{
    struct job *job = state;

    forget_reads(job);
    job->request.memory->n_large -= job->is_large;
    pending_cancel(&job->write);
    timer_cancel(&job->pause);
    etcd_request_release(&job->request);
}

/* ---- reading ---- */

static size_t text_size(const char *text)
{
    return text != NULL ? strlen(text) + 1 : 0;
}

static void *stow(char **room, const void *bytes, size_t size)
{
    if (bytes == NULL)
        return NULL;
    *room += size;
    return memcpy(*room - size, bytes, size);
}

/* One allocation, whose size is returned. The library's list ends with its call. */
static size_t copy_objects(const struct apm2_objects *found, struct etcd_read *read)
{
    size_t size = found->n * sizeof(*read->objects);

    for (size_t i = 0; i < found->n; i++)
        size += text_size(found->list[i]->name) + text_size(found->list[i]->lease) +
                found->list[i]->value_size;
    read->objects = mem_new(size + 1, 1);
    read->n = found->n;
    char *room = (char *)(read->objects + found->n);
    for (size_t i = 0; i < found->n; i++) {
        struct apm2_object *object = &read->objects[i];
        *object = *found->list[i];
        object->name = stow(&room, object->name, text_size(object->name));
        object->lease = stow(&room, object->lease, text_size(object->lease));
        object->value = stow(&room, object->value, object->value_size);
        object->value_size = object->value != NULL ? object->value_size : 0;
        object->type = object->state = NULL;
    }
    return size;
}

static void become_large(void *state)
{
    struct job *job = state;

    forget_reads(job);
    job->is_large = job->request.memory->n_large < LARGE_REQUESTS_MAX;
    job->request.memory->n_large += job->is_large;
    if (job->is_large)
        advance(job);
    else if (etcd_request_is_late(&job->request))
        exchange_refuse(job->request.exchange, REFUSAL_TOO_MANY,
                        "this caller has too many large reads under way; send fewer at once");
    else
        timer_start(&job->pause, job->request.caller, TURN_PAUSE_MS, become_large, job);
}

static void on_read(void *state, struct apm2_call *call)
{
    static const struct apm2_objects none = {0};
    struct reading *reading = state;
    struct job *job = reading->job;
    struct etcd_read *read = &job->plan.reads[reading - job->readings];

    job->n_awaited--;
    if (etcd_call_failed_with(call, "TOO_LARGE")) {
        if (job->is_large)
            etcd_request_refuse(&job->request, ETCD_ANSWER_TOO_LARGE);
        else
            become_large(job);
        return;
    }
    if (!etcd_request_check(&job->request, call))
        return;
    const struct apm2_objects *found = apm2_call_objects(call);
    read->is_done = true;
    read->revision = found->revision;
    if (read->range->kind == ETCD_RANGE_EMPTY)
        found = &none;
    read->count = found->count;
    job->n_bytes += copy_objects(found, read);
    if (job->n_bytes > LARGE_BYTES_MAX)
        etcd_request_refuse(&job->request, ETCD_ANSWER_TOO_LARGE);
    else
        advance(job);
}

static void start_read(struct job *job, const struct etcd_read *read, struct reading *reading)
{
    const struct etcd_sequel sequel = {&reading->pending, on_read, reading};

    reading->job = job;
    job->n_awaited++;
    if (read->range->kind == ETCD_RANGE_EMPTY) {
        etcd_request_probe(&job->request, sequel);
        return;
    }
    struct apm2_selection selection = etcd_selection_of(read->range);
    selection.bytes_max = job->is_large ? 0 : SMALL_LIST_BYTES_MAX;
    selection.limit = read->limit;
    selection.omits_values = read->omits_values;
    selection.only_counts = read->only_counts;
    etcd_request_list(&job->request, selection, sequel);
}

/* Reads that start together are likely to be answered at one revision. Lists that may be long go
 * one after the other, to bound the memory. False: all are done. */
static bool start_reads(struct job *job)
{
    bool has_long_list = false;

    for (size_t i = 0; i < job->plan.n_reads; i++) {
        const struct etcd_read *read = &job->plan.reads[i];
        bool is_long = job->is_large && read->range->kind == ETCD_RANGE_MANY &&
                       (read->limit == 0 || read->limit > APM2_CHANGES_MAX);
        if (!read->is_used || read->is_done || (is_long && has_long_list))
            continue;
        has_long_list |= is_long;
        start_read(job, read, &job->readings[i]);
    }
    return job->n_awaited > 0;
}

static void on_pause(void *state)
{
    struct job *job = state;

    forget_reads(job);
    advance(job);
}

/* The pause is random, so that requests for one key do not collide again. */
static void retry(struct job *job)
{
    uint32_t longest_ms = job->n_retries < 8 ? 1u << job->n_retries : PAUSE_MAX_MS;
    struct etcd_error error;

    job->n_retries++;
    if (etcd_request_left_ms(&job->request) > PAUSE_MAX_MS) {
        timer_start(&job->pause, job->request.caller, randombytes_uniform(longest_ms), on_pause,
                    job);
        return;
    }
    (void)etcd_error_explain(&error, ETCD_UNAVAILABLE,
                             "others changed what this request had read, %u times in a row; it "
                             "has changed nothing, so send it again",
                             job->n_retries);
    etcd_request_fail(&job->request, &error);
}

/* ---- writing ---- */

static void answer(struct job *job, uint64_t revision)
{
    struct etcd_request *request = &job->request;
    struct etcd_error error;

    if (job->plan.error.kind != ETCD_OK) {
        etcd_request_fail(request, &job->plan.error);
        return;
    }
    etcd_json_response(&request->json, &job->plan, job->op, revision);
    if (!request->json.text.overflow || job->plan.n_changes == 0) {
        etcd_request_answer(request);
        return;
    }
    (void)etcd_error_explain(&error, ETCD_UNDECIDED, "it took effect, but its answer is too large");
    etcd_request_fail(request, &error);
}

static void on_write(void *state, struct apm2_call *call)
{
    struct job *job = state;

    job->is_write_denied = job->plan.n_changes == 0 && etcd_call_failed_with(call, "NO_RIGHT");
    if (job->is_write_denied || etcd_call_failed_with(call, "REVISION_MISMATCH"))
        retry(job);
    else if (etcd_call_failed_with(call, "LEASE_LOST"))
        etcd_request_refuse(&job->request, ETCD_LEASE_NOT_FOUND);
    else if (etcd_request_check(&job->request, call))
        answer(job, apm2_call_revision(call));
}

/* A request must not take effect and then be refused. */
static bool would_answer_fit(struct job *job)
{
    struct buf *text = &job->request.json.text;

    if (job->n_bytes == 0 || job->plan.n_changes == 0)
        return true;
    etcd_json_response(&job->request.json, &job->plan, job->op, INT64_MAX);
    bool fits = !text->overflow;
    buf_clear(text);
    return fits;
}

static void start_write(struct job *job)
{
    const struct etcd_plan *plan = &job->plan;
    struct apm2_expectation expectations[OBJECT_EXPECTATIONS_MAX];
    struct apm2_range_expectation ranges[OBJECT_EXPECTATIONS_MAX];
    struct apm2_transaction transaction = {.expectations = expectations,
                                           .ranges = ranges,
                                           .changes = plan->changes,
                                           .n_changes = plan->n_changes};

    if (!would_answer_fit(job)) {
        etcd_request_refuse(&job->request, ETCD_ANSWER_TOO_LARGE);
        return;
    }
    for (const struct etcd_read *read = plan->reads; read < plan->reads + plan->n_reads; read++) {
        if (!read->is_used || read->range->kind == ETCD_RANGE_EMPTY)
            continue;
        const struct apm2_selection names = etcd_selection_of(read->range);
        if (read->range->kind == ETCD_RANGE_ONE)
            expectations[transaction.n_expectations++] =
                (struct apm2_expectation){names.name, read->n > 0 ? read->objects[0].revision : 0};
        else
            ranges[transaction.n_ranges++] =
                (struct apm2_range_expectation){names.from, names.to, read->count, read->revision};
    }
    etcd_request_change(&job->request, transaction,
                        (struct etcd_sequel){&job->write, on_write, job});
}

/* Reading again usually helps. If it does not, a write without changes confirms the reads. */
static void settle_torn(struct job *job)
{
    if (job->n_retries > 0 && !job->is_write_denied && etcd_plan_can_expect(&job->plan))
        start_write(job);
    else
        retry(job);
}

static void advance(struct job *job)
{
    if (job->n_awaited > 0 || start_reads(job))
        return;
    switch (etcd_plan_make(&job->plan, job->op)) {
    case ETCD_PLAN_READ:
        if (!job->is_large && job->request.parser.n_items > SMALL_ITEMS_MAX)
            become_large(job);
        else
            (void)start_reads(job);
        break;
    case ETCD_PLAN_ANSWER:
    case ETCD_PLAN_REFUSE:
        answer(job, job->plan.revision);
        break;
    case ETCD_PLAN_TORN:
        settle_torn(job);
        break;
    case ETCD_PLAN_WRITE:
        start_write(job);
        break;
    }
}

/* ---- the routes ---- */

static struct job *begin(struct exchange *exchange)
{
    struct job *job = exchange_keep(exchange, sizeof(*job), release);

    etcd_request_begin(&job->request, exchange);
    return job;
}

static void run(struct job *job, enum etcd_op_kind kind, const json_t *body)
{
    struct etcd_request *request = &job->request;
    struct etcd_plan *plan = &job->plan;

    job->op = etcd_parse(&request->parser, kind, body);
    if (!etcd_request_is_valid(request))
        return;
    plan->prefix = request->parser.prefix;
    plan->reads_max = request->parser.n_items + 1;
    plan->reads = etcd_fields_new(&request->fields, plan->reads_max, sizeof(*plan->reads));
    job->readings = etcd_fields_new(&request->fields, plan->reads_max, sizeof(*job->readings));
    advance(job);
}

void etcd_kv_range(struct exchange *exchange)
{
    run(begin(exchange), ETCD_OP_GET, exchange_json(exchange));
}

void etcd_kv_put(struct exchange *exchange)
{
    run(begin(exchange), ETCD_OP_PUT, exchange_json(exchange));
}

void etcd_kv_delete(struct exchange *exchange)
{
    run(begin(exchange), ETCD_OP_DELETE, exchange_json(exchange));
}

/* The server's reader would refuse a long list of small operations as too costly. This tree is
 * freed at once, so only one exists at a time. */
void etcd_kv_txn(struct exchange *exchange)
{
    struct job *job = begin(exchange);
    json_t *messages = etcd_fields_split(&job->request.fields, exchange_body(exchange), 1);

    run(job, ETCD_OP_TXN, json_array_get(messages, 0));
    json_decref(messages);
}
