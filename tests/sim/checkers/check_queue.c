#include "tests/sim/checkers/check_queue.h"

constexpr unsigned PLACE_MS = 600000;
constexpr unsigned CALLED_MS = 8000;

struct checked_place *checked_queue_find(struct checked_queue *queue, const struct hash *id)
{
    for (uint32_t i = 0; i < queue->n; i++)
        if (hash_eq(&queue->places[i].call.grant, id))
            return &queue->places[i];
    return nullptr;
}

static void remove_place(struct checked_queue *queue, struct checked_place *place)
{
    size_t n_behind = (size_t)(&queue->places[--queue->n] - place);

    memmove(place, place + 1, n_behind * sizeof(*place));
    queue->is_called &= queue->n > 0; /* a call ends with its queue */
}

void checked_queue_apply(struct checked_queue *queue, const struct lease_call *call,
                         uint32_t client, uint64_t time_ms)
{
    struct checked_place *place = call->type == EVENT_LeaseAwaited
                                      ? &queue->places[queue->n++]
                                      : checked_queue_find(queue, &call->grant);

    if (call->type == EVENT_LeaseAwaited)
        *place = (struct checked_place){.call = *call, .client = client};
    place->end_ms = time_ms + PLACE_MS;
    place->is_called = false;
    if (call->type == EVENT_LeaseAbandoned)
        remove_place(queue, place);
}

bool checked_queue_bars(const struct checked_queue *queue, const struct request *request)
{
    return queue->n > 0 && queue->released_by != request;
}

static void drop_lapsed(struct checked_queue *queue, uint64_t time_ms)
{
    for (uint32_t i = queue->n; i > 0; i--)
        if (queue->places[i - 1].end_ms <= time_ms)
            remove_place(queue, &queue->places[i - 1]);
}

bool checked_queue_take(struct checked_queue *queue, uint64_t time_ms,
                        struct checked_place *ret_place)
{
    drop_lapsed(queue, time_ms);
    if (queue->n == 0)
        return false;
    *ret_place = queue->places[0];
    remove_place(queue, &queue->places[0]);
    return true;
}

static void shorten(struct checked_place *place, uint64_t time_ms)
{
    uint64_t end_ms = time_ms + (place->is_called ? CALLED_MS : PLACE_MS);

    if (place->end_ms > end_ms)
        place->end_ms = end_ms;
}

void checked_queue_rewind(struct checked_queue *queue, uint64_t time_ms)
{
    for (uint32_t i = 0; i < queue->n; i++)
        shorten(&queue->places[i], time_ms);
}

void checked_queue_end_block(struct checked_queue *queue, uint64_t time_ms)
{
    drop_lapsed(queue, time_ms);
    for (uint32_t i = 0; queue->is_called && i < queue->n; i++) {
        queue->places[i].is_called = true;
        shorten(&queue->places[i], time_ms);
    }
    queue->is_called = false;
}
