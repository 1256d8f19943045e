/*
 * etcd_queue - the queue of a lock or an election. It consists of the keys NAME/LEASE, where NAME
 * is the lock and LEASE the ID of a waiting client's lease. The oldest key belongs to the holder.
 *
 * Clients that create such keys themselves, as etcd's Go library does, share the same queue. A
 * handler makes a struct etcd_queue the first member of its state, so a callback can use its
 * argument as the state, the queue or the request.
 */
#ifndef APM2_ETCD_QUEUE_H
#define APM2_ETCD_QUEUE_H

#include "services/gateway/etcd/steps/etcd_cursor.h"
#include "services/gateway/etcd/steps/etcd_run.h"

struct etcd_queue {
    struct etcd_request request;
    struct etcd_run run;
    struct etcd_cursor cursor;
    struct timer pause;
    Etcd__RangeRequest all; /* lists the queue's keys, oldest first */
};

/* Cancels everything that the queue is doing, and releases its request. `state` is the queue. */
void etcd_queue_release(void *state);
/* Sets `all` for the lock or election with this name. */
void etcd_queue_name(struct etcd_queue *queue, ProtobufCBinaryData name);
/* Frees the run's result, and starts the cursor on the range after this revision. */
void etcd_queue_follow(struct etcd_queue *queue, struct etcd_range range, uint64_t revision,
                       void (*wake)(void *state));
/* Stops the cursor, and calls `again` after a pause if `error` is nullptr or comes from an outage.
 * Any other error ends the request. */
void etcd_queue_try_again(struct etcd_queue *queue, const struct etcd_error *error,
                          void (*again)(void *state));

#endif
