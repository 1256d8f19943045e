#include "services/libapm2/engine/merge.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "services/libapm2/engine/merge_rules.h"
#include "common/pure/event/cost.h"

#define BESIDE_TEXT "another request in the same bundle was refused; this one may still take effect"

/* How far a backlog is searched for requests that can join the first. */
#define SEARCHED_MAX (4u * MERGE_EVENTS_MAX)

struct merge {
    struct task task; /* runs when the carrier has failed */
    struct request *carrier;
    uint32_t n, n_left;
    struct request *members[MERGE_EVENTS_MAX]; /* by position; nullptr: given up */
};

static enum event_type type_of(const struct request *request)
{
    return (enum event_type)request->own_type;
}

/* The room of a merged bundle is counted by bytes, which do not tell the cost of a range. */
static bool is_cheap(const struct request *request)
{
    const struct apm2_event *event = request->own_event;
    struct wire_event record;

    return type_of(request) != EVENT_ObjectsTransacted ||
           (event->size <= MERGE_BYTES_MAX &&
            wire_decode_as(WIRE_event, span_of(event->bytes, event->size), &record) == WIRE_OK &&
            cost_surcharge(EVENT_ObjectsTransacted, record.payload, UINT64_MAX) <= event->size / 2);
}

/* A single node cannot confirm a refusal, without which no member may be signed again. */
bool merge_takes(const struct request *request)
{
    return request->own_event != nullptr && (request->flags & REQUEST_NAMED) == 0 &&
           !request->task.engine->is_only_node && merge_takes_type(type_of(request)) &&
           is_cheap(request);
}

static void merge_free(struct merge *merge)
{
    request_free(&merge->carrier);
    task_cancel(&merge->task);
    free(merge);
}

/* nullptr: it was given up. */
static struct request *detach(struct merge *merge, uint32_t position)
{
    struct request *member = merge->members[position];

    if (member != nullptr)
        member->merge = nullptr;
    return member;
}

/* ---- the carrier's news ---- */

void merge_inform(struct request *member)
{
    const struct apm2_receipt *shared = request_receipt(member->merge->carrier);

    member->receipt.sent_us = shared->sent_us;
    member->receipt.n_told = shared->n_told;
    member->receipt.detail = shared->detail;
}

void merge_note_sent(struct merge *merge)
{
    for (uint32_t i = 0; i < merge->n; i++)
        if (merge->members[i] != nullptr)
            merge->members[i]->receipt.sent_us = merge->carrier->receipt.sent_us;
}

void merge_settle(struct merge *merge, const struct apm2_reply *reply)
{
    struct apm2_reply rest = *reply;
    struct apm2_leases leases = reply->leases != nullptr ? *reply->leases : (struct apm2_leases){0};

    rest.leases = &leases;
    merge_line_answer(&merge->task.engine->requests.line, merge->n_left, io_now_ms());
    for (uint32_t i = 0; i < merge->n; i++) {
        struct request *member = detach(merge, i);
        if (member != nullptr)
            request_settle(member, &rest);
        leases_skip(&leases);
    }
    merge_free(merge);
}

/* A node that refuses a bundle for one event may still pass it on, and a faulty leader may order
 * it. The other events then take effect, so they are neither refused nor signed again. */
static void share_failure(struct task *task, uint64_t)
{
    struct merge *merge = OWNER_OF(task, struct merge, task);
    const struct apm2_receipt *failure = &merge->carrier->receipt;
    uint32_t refused = failure->fate == APM2_FATE_REFUSED
                           ? merge_refused_position(failure->detail.text)
                           : MERGE_ALL;

    for (uint32_t i = 0; i < merge->n; i++) {
        if (merge->members[i] == nullptr)
            continue;
        merge_inform(merge->members[i]);
        struct request *member = detach(merge, i);
        if (refused == MERGE_ALL || refused == i) {
            member->confirms_refusal = true;
            request_fail(member, failure->fate);
        } else {
            (void)apm2_fail(&member->receipt.detail, APM_ERR_UNDECIDED, BESIDE_TEXT);
            request_end(member, APM2_FATE_OPEN);
        }
    }
    merge_free(merge);
}

void merge_leave(struct request *member)
{
    struct merge *merge = member->merge;

    member->merge = nullptr;
    merge->members[member->receipt.position] = nullptr;
    if (--merge->n_left > 0 && request_was_sent(merge->carrier))
        return;
    for (uint32_t i = 0; i < merge->n; i++) {
        struct request *other = detach(merge, i);
        if (other != nullptr)
            request_unsign(other);
    }
    merge_free(merge);
}

/* ---- making a bundle ---- */

/* Returns how many of the gathered requests go together, beginning with the first. */
static uint32_t pick(const struct engine *engine, const struct list *queue,
                     struct request **ret_members)
{
    const struct genesis_parameters *limits = &engine->cluster->genesis->parameters;
    struct merge_size room = merge_room((struct merge_size){
        limits->bundle_events_max, limits->bundle_bytes_max, limits->block_cost_max});
    struct list_link *link = queue->first;
    struct request *first = OWNER_OF(link, struct request, link);
    uint32_t n = 0;

    ret_members[0] = first;
    for (uint32_t i = 0; link != nullptr && i < SEARCHED_MAX && merge_takes(first);
         link = link->next, i++) {
        struct request *request = OWNER_OF(link, struct request, link);
        if (!merge_takes(request) || type_of(request) != type_of(first) ||
            strcmp(request->own_event->space, first->own_event->space) != 0)
            continue;
        if (!merge_room_take(&room, type_of(request), apm2_event_size(request->own_event)))
            break;
        ret_members[n++] = request;
    }
    return n > 0 ? n : 1;
}

static void sign_together(struct request *const *members, uint32_t n, uint64_t now_ms)
{
    struct merge *merge = mem_new(1, sizeof(*merge));
    const struct apm2_event *events[MERGE_EVENTS_MAX];
    unsigned flags = REQUEST_CONFIRMED | REQUEST_GIVEN_UP;

    for (uint32_t i = 0; i < n; i++) {
        events[i] = members[i]->own_event;
        flags |= members[i]->flags & (REQUEST_URGENT | REQUEST_RENEWAL);
    }
    merge->task = (struct task){.engine = members[0]->task.engine, .step = share_failure};
    merge->n = merge->n_left = n;
    merge->carrier = request_bundle(
        &merge->task, &(struct apm2_submission){events, n, apm2_nonce(), false}, flags);
    merge->carrier->carries = merge;
    request_sign(merge->carrier, now_ms);
    for (uint32_t i = 0; i < n; i++) {
        merge->members[i] = members[i];
        members[i]->merge = merge;
        request_join(members[i], merge->carrier, i);
    }
}

static struct request *oldest_in(const struct list *queue)
{
    return OWNER_OF(queue->first, struct request, link);
}

static uint64_t due_ms_of(const struct engine_requests *requests, const struct list *queue)
{
    if (queue->first == nullptr)
        return CLOCK_NEVER;
    return merge_line_due_ms(&requests->line, oldest_in(queue)->since_ms);
}

static uint64_t due_ms(const struct engine_requests *requests)
{
    bool is_held_back = requests->is_backlogged && !window_is_open(&requests->window);

    return min_u64(due_ms_of(requests, &requests->renewals),
                   is_held_back ? CLOCK_NEVER : due_ms_of(requests, &requests->gathered));
}

void merge_greet(struct engine *engine, uint64_t now_ms)
{
    merge_line_greet(&engine->requests.line, now_ms);
    task_at(&engine->requests.departure, due_ms(&engine->requests));
}

/* Under lasting overload, the oldest request is always about to time out. Sending those would keep
 * the cluster busy with requests whose outcomes nobody learns. */
static void shed_late(struct engine_requests *requests, uint64_t now_ms)
{
    uint64_t needed_ms = 2 * requests->window.latency_ms + WINDOW_QUEUE_MS;
    struct apm2_error_detail why;

    for (struct request *oldest; (oldest = oldest_in(&requests->gathered)) != nullptr;) {
        uint64_t waited_ms = now_ms - oldest->since_ms;
        if (oldest->deadline_ms == 0 ||
            now_ms + min_u64(needed_ms, 3 * waited_ms) < oldest->deadline_ms)
            return;
        (void)apm2_fail(&why, APM_ERR_BUSY, BACKLOG_TEXT);
        request_refuse(oldest, &why);
    }
}

/* False: no request may leave. */
static bool sign_next(struct engine *engine, uint64_t now_ms)
{
    struct engine_requests *requests = &engine->requests;
    const struct list *queue = &requests->renewals;
    UNCLEARED struct request *members[MERGE_EVENTS_MAX];

    if (queue->first == nullptr && window_is_open(&requests->window)) {
        queue = &requests->gathered;
        if (requests->is_backlogged)
            shed_late(requests, now_ms);
    }
    if (queue->first == nullptr)
        return false;
    uint32_t n = pick(engine, queue, members);
    if (n == 1)
        request_sign(members[0], now_ms);
    else
        sign_together(members, n, now_ms);
    merge_line_depart(&requests->line, n, now_ms);
    return true;
}

/* Requests of other types leave with the oldest, so that they get into the same block. */
void merge_flush(struct engine *engine)
{
    struct engine_requests *requests = &engine->requests;
    uint64_t now_ms = io_now_ms();

    while (requests->line.n_waiting >= MERGE_EVENTS_MAX && sign_next(engine, now_ms))
        continue;
    if (due_ms(requests) <= now_ms)
        while (sign_next(engine, now_ms))
            continue;
    requests->is_backlogged =
        requests->gathered.first != nullptr && !window_is_open(&requests->window);
    task_cancel(&requests->departure);
    task_at(&requests->departure, due_ms(requests));
}
