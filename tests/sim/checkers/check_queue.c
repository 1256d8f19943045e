#include "tests/sim/checkers/check_queue.h"

#define PLACE_MS 600000u
#define CALLED_MS 8000u

struct checked_place *checked_queue_find(struct checked_queue *queue, const struct hash *id)
{
    for (uint32_t i = 0; i < queue->n; i++)
        if (hash_eq(&queue->places[i].call.grant, id))
            return &queue->places[i];
    return NULL;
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
    if (call->type == EVENT_LeaseAwaited)
        queue->places[queue->n++] = (struct checked_place){*call, client, time_ms + PLACE_MS};
    else if (call->type == EVENT_LeaseClaimed)
        checked_queue_find(queue, &call->grant)->end_ms = time_ms + PLACE_MS;
    else
        remove_place(queue, checked_queue_find(queue, &call->grant));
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

void checked_queue_end_block(struct checked_queue *queue, uint64_t time_ms)
{
    drop_lapsed(queue, time_ms);
    for (uint32_t i = 0; queue->is_called && i < queue->n; i++)
        if (queue->places[i].end_ms > time_ms + CALLED_MS)
            queue->places[i].end_ms = time_ms + CALLED_MS;
    queue->is_called = false;
}
