/*
 * reply_batches - replies that leave together, for clients that read the message `batch`.
 *
 * No I/O of its own. The replies to one connection keep their order. A few connections have a batch
 * open at a time: one more closes the batch of another.
 */
#ifndef APM2_REPLY_BATCHES_H
#define APM2_REPLY_BATCHES_H

#include "common/platform/net/client_listener.h"

#define REPLY_BATCHES_OPEN_MAX 16u

struct reply_sender {
    /* `frame` holds `n` replies, and is borrowed for the call. */
    void (*send)(void *context, const struct client_listener_route *route, struct span frame,
                 uint32_t n);
    void *context;
};

struct reply_batches;

struct reply_batches *reply_batches_new(struct reply_sender sender);
/* Drops what is open. nullptr is fine. */
void reply_batches_destroy(struct reply_batches **batches);

/* Copies the reply. One that is too large for a batch is sent at once, behind those before it. */
void reply_batches_add(struct reply_batches *batches, const struct client_listener_route *route,
                       struct span reply);
void reply_batches_flush(struct reply_batches *batches);
bool reply_batches_are_empty(const struct reply_batches *batches);

#endif
