/* Copies a message together with the bytes that it borrows. */
#include "services/anti-entropy/channel/message.h"

#include "common/platform/os/mem.h"

/* The bytes behind a copy. Only the first thing in them is aligned for a struct. */
struct tail {
    uint8_t *bytes; /* nullptr while they are only measured */
    size_t size;
};

static const void *move(struct tail *tail, const void *data, size_t size)
{
    if (tail->bytes != nullptr && size > 0)
        data = memcpy(tail->bytes + tail->size, data, size);
    tail->size += size;
    return data;
}

static void move_span(struct tail *tail, struct span *span)
{
    span->data = move(tail, span->data, span->size);
}

static void move_to_worker(struct tail *tail, struct to_worker *message)
{
    switch (message->kind) {
    case TO_WORKER_CONFIG:
        message->config = move(tail, message->config, sizeof(*message->config));
        break;
    case TO_WORKER_FEED:
        move_span(tail, &message->feed.head);
        break;
    case TO_WORKER_FORK:
        move_span(tail, &message->fork.our_head);
        move_span(tail, &message->fork.their_head);
        break;
    case TO_WORKER_PEER:
        move_span(tail, &message->peer.frame);
        break;
    case TO_WORKER_CONSENSUS:
        move_span(tail, &message->consensus);
        break;
    case TO_WORKER_REQUEST:
        move_span(tail, &message->request.frame);
        break;
    case TO_WORKER_RETIRED:
    case TO_WORKER_WRITTEN:
    case TO_WORKER_IMPORTED:
        break;
    }
}

struct to_worker *to_worker_copy(const struct to_worker *message)
{
    struct to_worker moved = *message;
    struct tail measured = {nullptr, 0};

    move_to_worker(&measured, &moved);
    struct to_worker *copy = mem_new(1, sizeof(*copy) + measured.size);
    move_to_worker(&(struct tail){(uint8_t *)(copy + 1), 0}, &moved);
    *copy = moved;
    copy->link = (struct list_link){.list = nullptr};
    return copy;
}

static void move_to_loop(struct tail *tail, struct to_loop *message)
{
    switch (message->kind) {
    case TO_LOOP_PEER:
        move_span(tail, &message->peer.frame);
        break;
    case TO_LOOP_CONSENSUS:
        move_span(tail, &message->consensus);
        break;
    case TO_LOOP_ALIGN:
        move_span(tail, &message->align.alignment.anchored);
        move_span(tail, &message->align.other_head);
        break;
    case TO_LOOP_CONFLICT:
        move_span(tail, &message->conflict.kind);
        break;
    case TO_LOOP_REPLY:
        move_span(tail, &message->reply.body);
        break;
    case TO_LOOP_ADMITTED:
        move_span(tail, &message->admitted.claim);
        break;
    case TO_LOOP_ENDORSE:
        move_span(tail, &message->endorse.space);
        move_span(tail, &message->endorse.claim);
        break;
    case TO_LOOP_STATUS:
        message->status.figures =
            move(tail, message->status.figures, sizeof(*message->status.figures));
        move_span(tail, &message->status.json);
        break;
    case TO_LOOP_FLOOR:
        move_span(tail, &message->floor.head);
        move_span(tail, &message->floor.edge);
        break;
    case TO_LOOP_IMPORT:
        move_span(tail, &message->import);
        break;
    case TO_LOOP_HURRY:
    case TO_LOOP_GAP:
    case TO_LOOP_STRIKE:
    case TO_LOOP_HEARTBEAT:
    case TO_LOOP_FREED:
        break;
    }
}

struct to_loop *to_loop_copy(const struct to_loop *message)
{
    struct to_loop moved = *message;
    struct tail measured = {nullptr, 0};

    move_to_loop(&measured, &moved);
    struct to_loop *copy = mem_new(1, sizeof(*copy) + measured.size);
    move_to_loop(&(struct tail){(uint8_t *)(copy + 1), 0}, &moved);
    *copy = moved;
    copy->link = (struct list_link){.list = nullptr};
    return copy;
}

bool client_request_decode(struct span frame, struct wire_observe_relay *ret_relay,
                           struct blobs *ret_payers)
{
    struct wire_claimed_relay claimed;

    if (wire_decode_as(WIRE_claimed_relay, frame, &claimed) != WIRE_OK)
        claimed = (struct wire_claimed_relay){.relay = frame};
    *ret_payers = claimed.payers;
    return wire_decode_as(WIRE_observe_relay, claimed.relay, ret_relay) == WIRE_OK;
}
