/*
 * etcd_queue - the keys NAME/LEASE of a lock or an election. The oldest one is the holder.
 *
 * Clients that follow this recipe with plain keys share the queue. A struct etcd_queue is the first
 * member of a handler's state, and is the state of its callbacks.
 */
#ifndef APM2_ETCD_QUEUE_H
#define APM2_ETCD_QUEUE_H

#include "services/gateway/etcd/steps/etcd_feed.h"
#include "services/gateway/etcd/steps/etcd_run.h"

struct etcd_queue {
    struct etcd_request request;
    struct etcd_run run;
    struct etcd_feed feed;
    struct timer pause;
    Etcd__RangeRequest all; /* its keys by age */
};

void etcd_queue_release(void *state);
void etcd_queue_name(struct etcd_queue *queue, ProtobufCBinaryData name);
/* Follows the range after the revision, and frees the run's result. */
void etcd_queue_follow(struct etcd_queue *queue, struct etcd_range range, uint64_t revision,
                       void (*wake)(void *state));
/* A waiter outlasts an outage. Any other error ends its request. */
void etcd_queue_try_again(struct etcd_queue *queue, const struct etcd_error *error,
                          void (*again)(void *state));

#endif
