/* The parts that the handlers of locks and elections share: the range of a queue's keys, following
 * it, and waiting through an outage. */
#include "services/gateway/etcd/steps/etcd_queue.h"

#include <string.h>

constexpr unsigned OUTAGE_PAUSE_MS = 500;

void etcd_queue_release(void *state)
{
    struct etcd_queue *queue = state;

    etcd_run_cancel(&queue->run);
    etcd_cursor_stop(&queue->cursor);
    timer_cancel(&queue->pause);
    etcd_request_release(&queue->request);
}

/* Returns a copy of the name with one byte appended. */
static ProtobufCBinaryData append_byte(struct etcd_queue *queue, struct span name, uint8_t last)
{
    uint8_t *bytes = etcd_arena_new(&queue->request.arena, name.size + 1, 1);

    memcpy(bytes, name.data, name.size);
    bytes[name.size] = last;
    return etcd_bytes(bytes, name.size + 1);
}

void etcd_queue_name(struct etcd_queue *queue, ProtobufCBinaryData name)
{
    etcd__range_request__init(&queue->all);
    /* The range from "NAME/" up to "NAME0" holds exactly the keys that begin with "NAME/". */
    queue->all.key = append_byte(queue, etcd_span(name), '/');
    queue->all.range_end = append_byte(queue, etcd_span(name), '/' + 1);
    queue->all.sort_target = ETCD__RANGE_REQUEST__SORT__CREATE;
    queue->all.sort_order = ETCD__RANGE_REQUEST__ORDER__ASCEND;
}

void etcd_queue_follow(struct etcd_queue *queue, struct etcd_range range, uint64_t revision,
                       void (*wake)(void *state))
{
    etcd_run_cancel(&queue->run);
    queue->cursor = (struct etcd_cursor){
        .memory = queue->request.memory, .range = range, .wake = wake, .state = queue};
    etcd_cursor_start(&queue->cursor, revision);
}

void etcd_queue_try_again(struct etcd_queue *queue, const struct etcd_error *error,
                          void (*again)(void *state))
{
    etcd_cursor_stop(&queue->cursor);
    if (error == nullptr || error->kind == ETCD_UNAVAILABLE || error->kind == ETCD_UNDECIDED)
        timer_start(&queue->pause, queue->request.caller, OUTAGE_PAUSE_MS, again, queue);
    else
        etcd_request_fail(&queue->request, error);
}
