/* Fills in the results of a plan's reads, either at once from a store in memory, or by lists from
 * the validators.
 *
 * A `read` is one range that the plan wants, with its result. A `fetch` is the libapm2 call that
 * lists that range. `reads` is this part's state for one client's `request`, and `op` is what that
 * request asks for. */
#include "services/gateway/etcd/steps/etcd_reads.h"

#include <stdlib.h>
#include <string.h>

#include "common/platform/os/mem.h"

/* Without a mirror, a request is *small* while it has at most SMALL_ITEMS_MAX compares and
 * operations, and each of its lists fits into SMALL_LIST_BYTES_MAX. Otherwise it is *large*. Only a
 * few large ones run at once, which bounds the memory that one caller's reads can take. */
constexpr unsigned SMALL_ITEMS_MAX = 16;
constexpr unsigned SMALL_LIST_BYTES_MAX = 64u * 1024u;
constexpr unsigned LARGE_REQUESTS_MAX = 2;
/* A list is *long* if it may return more keys than this. */
constexpr unsigned SHORT_LIST_KEYS_MAX = 16;
/* How often a waiting large request checks whether it may run. */
constexpr unsigned TURN_PAUSE_MS = 5;
/* The fixed part of the limit on the keys that one request may scan. */
constexpr unsigned SCANNED_KEYS_BASE = 200000;

/* The fetch for one read: `readings[i]` fetches the plan's `reads[i]`. */
struct etcd_reading {
    struct pending pending;
    struct etcd_reads *reads;
};

static void drop_results(struct etcd_reads *reads)
{
    for (size_t i = 0; i < reads->plan->n_reads; i++) {
        struct etcd_read *read = &reads->plan->reads[i];
        if (reads->readings != nullptr)
            pending_cancel(&reads->readings[i].pending);
        free((void *)read->objects);
        read->objects = nullptr;
        read->is_done = false;
    }
    reads->n_bytes = reads->n_awaited = 0;
}

void etcd_reads_forget(struct etcd_reads *reads)
{
    if (reads->plan == nullptr)
        return;
    drop_results(reads);
    timer_cancel(&reads->pause);
    free(reads->readings);
    reads->readings = nullptr;
    reads->plan->n_reads = 0;
    reads->request->memory->n_large -= reads->is_large;
    reads->is_large = false;
}

/* ---- from the mirror ---- */

size_t etcd_reads_rows_max(const struct etcd_mirror *mirror)
{
    return SCANNED_KEYS_BASE + 2 * mirror->follower.store.index.n_keys;
}

/* True if the read needs no more objects, so that the rest of the range only has to be counted. */
static bool is_full(const struct etcd_read *read)
{
    return read->only_counts || (read->limit != 0 && read->n == read->limit);
}

static void add_object(struct etcd_read *read, const struct apm2_object *object)
{
    read->count++;
    /* The capacity is 0, 1, 3, 7 and so on, so the array is full when n + 1 is a power of two. */
    if ((read->n & (read->n + 1)) == 0)
        read->objects =
            mem_resize((void *)read->objects, (2 * read->n + 1) * sizeof(struct apm2_object *));
    read->objects[read->n++] = object;
}

/* Performs one read at the revision that it names (`at`), or else at `revision`. It reports no
 * error for a revision that is too old or too new, because the plan refuses those. */
static void read_store(const struct etcd_store *store, struct etcd_read *read, uint64_t revision)
{
    const struct etcd_range *range = read->range;
    uint64_t at = read->at != 0 ? read->at : revision;
    const struct apm2_object *object =
        range->kind == ETCD_RANGE_ONE ? etcd_store_get(store, range->from, at) : nullptr;

    read->is_done = true;
    read->revision = revision;
    if (object != nullptr)
        add_object(read, object);
    if (range->kind != ETCD_RANGE_MANY || at < store->floor)
        return;
    struct etcd_store_walk walk = etcd_store_walk(store, range->from, range->to, at);
    while (!is_full(read) && (object = etcd_store_next(&walk)) != nullptr)
        add_object(read, object);
    if (is_full(read))
        read->count = etcd_store_count(store, range->from, range->to, at);
}

enum etcd_verdict etcd_reads_plan_on(struct etcd_reads *reads, struct etcd_op *op,
                                     const struct etcd_store *store, uint64_t revision)
{
    const struct etcd_mirror *mirror = &reads->request->memory->mirror;
    struct etcd_plan *plan = reads->plan;
    enum etcd_verdict verdict;
    size_t n_done = 0, n_rows = 0;

    etcd_reads_forget(reads);
    while ((verdict = etcd_plan_make(plan, op)) == ETCD_PLAN_READ) {
        for (; n_done < plan->n_reads; n_done++) {
            if (n_rows > etcd_reads_rows_max(mirror)) {
                (void)etcd_error_set(&plan->error, ETCD_ANSWER_TOO_LARGE);
                return ETCD_PLAN_REFUSE;
            }
            read_store(store, &plan->reads[n_done], revision);
            n_rows += plan->reads[n_done].count;
        }
    }
    return verdict;
}

enum etcd_verdict etcd_reads_plan(struct etcd_reads *reads, struct etcd_op *op, uint64_t revision)
{
    return etcd_reads_plan_on(reads, op, &reads->request->memory->mirror.follower.store, revision);
}

/* ---- from the validators ---- */

static size_t text_size(const char *text)
{
    return text != nullptr ? strlen(text) + 1 : 0;
}

/* Copies the bytes to *room, advances *room, and returns the copy. nullptr stays nullptr. */
static void *append_bytes(char **room, const void *bytes, size_t size)
{
    if (bytes == nullptr)
        return nullptr;
    *room += size;
    return memcpy(*room - size, bytes, size);
}

/* Copies the list, because libapm2 frees it with the call. One allocation holds the pointers, then
 * the objects, then their strings and values. Returns the size. */
static size_t copy_objects(const struct apm2_objects *found, struct etcd_read *read)
{
    size_t size = found->n * (sizeof(struct apm2_object *) + sizeof(struct apm2_object));

    for (size_t i = 0; i < found->n; i++)
        size += text_size(found->list[i]->name) + text_size(found->list[i]->lease) +
                found->list[i]->value_size;
    read->objects = mem_new(size + 1, 1);
    read->n = found->n;
    struct apm2_object *object = (void *)(read->objects + found->n);
    char *room = (char *)(object + found->n);
    for (size_t i = 0; i < found->n; i++, object++) {
        *object = *found->list[i];
        object->name = append_bytes(&room, object->name, text_size(object->name));
        object->lease = append_bytes(&room, object->lease, text_size(object->lease));
        object->value = append_bytes(&room, object->value, object->value_size);
        object->value_size = object->value != nullptr ? object->value_size : 0;
        object->type = object->state = nullptr;
        read->objects[i] = object;
    }
    return size;
}

/* Starts the reads again as a large request, or waits until the caller has fewer of those. While
 * the validators answer, etcd_request_stay_in_line keeps extending the request's deadline, so the
 * wait can time out only in an outage. */
static void become_large(void *state)
{
    struct etcd_reads *reads = state;
    struct etcd_request *request = reads->request;

    drop_results(reads);
    reads->is_large = request->memory->n_large < LARGE_REQUESTS_MAX;
    request->memory->n_large += reads->is_large;
    if (reads->is_large)
        etcd_reads_fetch(reads);
    else if (!etcd_request_stay_in_line(request))
        exchange_refuse(request->exchange, REFUSAL_UNAVAILABLE,
                        "too few validators answer the requests before this one");
    else
        timer_start(&reads->pause, request->caller, TURN_PAUSE_MS, become_large, reads);
}

static void on_read(void *state, struct apm2_call *call)
{
    static const struct apm2_objects none = {0};
    struct etcd_reading *fetch = state;
    struct etcd_reads *reads = fetch->reads;
    struct etcd_read *read = &reads->plan->reads[fetch - reads->readings];
    struct etcd_error error = {.kind = ETCD_ANSWER_TOO_LARGE};
    struct apm2_error_detail why;

    reads->n_awaited--;
    if (!apm2_call_result(call, &why)) {
        bool is_too_large = apm_err_named(why.error) == APM_ERR_TOO_LARGE;
        if (!is_too_large)
            (void)etcd_error_explain(&error, etcd_error_of_name(why.error), "%s (%s)", why.text,
                                     why.error);
        if (is_too_large && !reads->is_large)
            become_large(reads);
        else
            reads->done(reads->state, &error);
        return;
    }
    const struct apm2_objects *found = apm2_call_objects(call);
    read->is_done = true;
    read->revision = found->revision;
    /* An empty range is listed only to learn the current revision. */
    if (read->range->kind == ETCD_RANGE_EMPTY)
        found = &none;
    read->count = found->count;
    reads->n_bytes += copy_objects(found, read);
    if (reads->n_bytes > EXCHANGE_ANSWER_BYTES_MAX)
        reads->done(reads->state, &error);
    else if (reads->n_awaited == 0)
        etcd_reads_fetch(reads);
}

/* An empty range selects ETCD_NO_NAME, which no key has. ETCD_NAMES_END means "no upper bound". */
struct apm2_selection etcd_reads_select(const struct etcd_range *range)
{
    if (range->kind != ETCD_RANGE_MANY)
        return (struct apm2_selection){.name = range->kind == ETCD_RANGE_ONE ? range->from
                                                                             : ETCD_NO_NAME};
    return (struct apm2_selection){
        .from = range->from, .to = strcmp(range->to, ETCD_NAMES_END) != 0 ? range->to : nullptr};
}

static void start_read(struct etcd_reads *reads, const struct etcd_read *read,
                       struct etcd_reading *fetch)
{
    struct apm2_selection selection = etcd_reads_select(read->range);

    selection.bytes_max = reads->is_large ? 0 : SMALL_LIST_BYTES_MAX;
    selection.limit = read->limit;
    selection.omits_values = read->omits_values;
    selection.only_counts = read->only_counts;
    fetch->reads = reads;
    reads->n_awaited++;
    etcd_request_list(reads->request, selection,
                      (struct etcd_callback){&fetch->pending, on_read, fetch});
}

/* Starts the reads together, so that they are likely to be answered at the same revision. There is
 * one exception: a large request has no byte limit on its lists, so it starts only one long list at
 * a time, to bound the memory. on_read calls this function again when all started reads have
 * ended. */
void etcd_reads_fetch(struct etcd_reads *reads)
{
    const struct etcd_plan *plan = reads->plan;
    bool has_long_list = false;

    /* `reads_max` is the number of compares and operations, plus 1. */
    if (!reads->is_large && plan->reads_max > SMALL_ITEMS_MAX + 1) {
        become_large(reads);
        return;
    }
    if (reads->readings == nullptr)
        reads->readings = mem_new(plan->reads_max, sizeof(*reads->readings));
    for (size_t i = 0; i < plan->n_reads; i++) {
        const struct etcd_read *read = &plan->reads[i];
        bool is_long = reads->is_large && read->range->kind == ETCD_RANGE_MANY &&
                       (read->limit == 0 || read->limit > SHORT_LIST_KEYS_MAX);
        /* A plan keeps the reads of its earlier evaluations; `is_used` marks those that the latest
         * one needs. */
        if (!read->is_used || read->is_done || (is_long && has_long_list))
            continue;
        has_long_list |= is_long;
        start_read(reads, read, &reads->readings[i]);
    }
    if (reads->n_awaited == 0)
        reads->done(reads->state, nullptr);
}
