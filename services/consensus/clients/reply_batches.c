#include "services/consensus/clients/reply_batches.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/wire/wire.h"

constexpr unsigned BIN_HEAD_BYTES_MAX = 5;
constexpr unsigned FRAME_HEAD_BYTES_MAX = 16;

struct open_batch {
    struct client_listener_route route;
    uint32_t n;
    size_t size;
    uint8_t bins[BATCH_BYTES_MAX];
};

struct reply_batches {
    struct reply_sender sender;
    uint32_t n_open;
    uint32_t n_displaced; /* since the start: the places are given up in turn */
    struct open_batch open[REPLY_BATCHES_OPEN_MAX];
    uint8_t frame[FRAME_HEAD_BYTES_MAX + BATCH_BYTES_MAX];
};

struct reply_batches *reply_batches_new(struct reply_sender sender)
{
    struct reply_batches *batches = mem_new(1, sizeof(*batches));

    batches->sender = sender;
    return batches;
}

void reply_batches_destroy(struct reply_batches **batches)
{
    free(*batches);
    *batches = nullptr;
}

static void send_batch(struct reply_batches *batches, struct open_batch *batch)
{
    const struct wire_batch message = {{.n = batch->n, .raw = span_of(batch->bins, batch->size)}};

    if (batch->n == 0)
        return;
    size_t size = wire_encode(WIRE_batch, &message, batches->frame, sizeof(batches->frame));
    MUST(size > 0);
    batches->sender.send(batches->sender.context, &batch->route, span_of(batches->frame, size),
                         batch->n);
    batch->n = 0;
    batch->size = 0;
}

static bool route_eq(const struct client_listener_route *a, const struct client_listener_route *b)
{
    return a->connection == b->connection &&
           span_eq(span_of(a->bytes, a->size), span_of(b->bytes, b->size));
}

static struct open_batch *batch_for(struct reply_batches *batches,
                                    const struct client_listener_route *route)
{
    for (uint32_t i = 0; i < batches->n_open; i++)
        if (route_eq(&batches->open[i].route, route))
            return &batches->open[i];

    uint32_t place = batches->n_open < REPLY_BATCHES_OPEN_MAX
                         ? batches->n_open++
                         : batches->n_displaced++ % REPLY_BATCHES_OPEN_MAX;
    send_batch(batches, &batches->open[place]);
    batches->open[place].route = *route;
    return &batches->open[place];
}

void reply_batches_add(struct reply_batches *batches, const struct client_listener_route *route,
                       struct span reply)
{
    struct open_batch *batch = batch_for(batches, route);
    size_t needed = BIN_HEAD_BYTES_MAX + reply.size;

    if (batch->n == BATCH_MESSAGES_MAX || needed > sizeof(batch->bins) - batch->size)
        send_batch(batches, batch);
    if (needed > sizeof(batch->bins)) {
        batches->sender.send(batches->sender.context, route, reply, 1);
        return;
    }
    struct writer writer = writer_of(batch->bins + batch->size, needed);
    writer_bin(&writer, reply);
    batch->size += writer.size;
    batch->n++;
}

void reply_batches_flush(struct reply_batches *batches)
{
    for (uint32_t i = 0; i < batches->n_open; i++)
        send_batch(batches, &batches->open[i]);
    batches->n_open = 0;
}

bool reply_batches_are_empty(const struct reply_batches *batches)
{
    return batches->n_open == 0;
}
