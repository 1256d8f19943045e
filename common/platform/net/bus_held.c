#include "common/platform/net/bus_held.h"

#include <stdatomic.h>
#include <stdlib.h>

#include "common/pure/base/must.h"

struct bus_packet {
    atomic_uint refs;
    size_t size;
    uint8_t data[];
};

struct bus_held {
    atomic_uint refs; /* the owner's, and one of each frame */
    atomic_uint_fast64_t bytes;
};

/* What a frame gives back when libzmq is done with it. */
struct loan {
    struct bus_packet *packet;
    struct bus_held *held;
};

static void *new_bytes(size_t size)
{
    void *bytes = malloc(size);

    MUST(bytes != nullptr);
    return bytes;
}

struct bus_packet *bus_packet_new(struct span body)
{
    struct bus_packet *packet = new_bytes(sizeof(*packet) + body.size);

    atomic_init(&packet->refs, 1);
    packet->size = body.size;
    if (body.size > 0)
        memcpy(packet->data, body.data, body.size);
    return packet;
}

void bus_packet_unref(struct bus_packet **packet)
{
    if (atomic_fetch_sub(&(*packet)->refs, 1) == 1)
        free(*packet);
    *packet = nullptr;
}

size_t bus_packet_size(const struct bus_packet *packet)
{
    return packet->size;
}

struct bus_held *bus_held_new(void)
{
    struct bus_held *held = new_bytes(sizeof(*held));

    atomic_init(&held->refs, 1);
    atomic_init(&held->bytes, 0);
    return held;
}

void bus_held_release(struct bus_held **held)
{
    if (*held != nullptr && atomic_fetch_sub(&(*held)->refs, 1) == 1)
        free(*held);
    *held = nullptr;
}

uint64_t bus_held_bytes(const struct bus_held *held)
{
    return atomic_load(&held->bytes);
}

/* In a thread of libzmq's, or in ours when a frame was not taken. */
static void give_back(void *, void *hint)
{
    struct loan *loan = hint;

    atomic_fetch_sub(&loan->held->bytes, loan->packet->size);
    bus_held_release(&loan->held);
    bus_packet_unref(&loan->packet);
    free(loan);
}

void bus_held_lend(struct bus_held *held, struct bus_packet *packet, zmq_msg_t *ret_frame)
{
    struct loan *loan = new_bytes(sizeof(*loan));

    *loan = (struct loan){packet, held};
    atomic_fetch_add(&packet->refs, 1);
    atomic_fetch_add(&held->refs, 1);
    atomic_fetch_add(&held->bytes, packet->size);
    MUST(zmq_msg_init_data(ret_frame, packet->data, packet->size, give_back, loan) == 0);
}
