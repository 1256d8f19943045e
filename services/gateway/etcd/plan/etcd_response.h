/*
 * etcd_response - the answer to a planned request, as a message. No I/O.
 */
#ifndef APM2_ETCD_RESPONSE_H
#define APM2_ETCD_RESPONSE_H

#include "services/gateway/etcd/message/etcd_message.h"
#include "services/gateway/etcd/plan/etcd_plan.h"

struct etcd_response {
    struct etcd_arena *arena;
    const struct etcd_plan *plan;
    uint64_t revision; /* at which the request took effect */
    size_t rows_max;   /* that all its operations may look at; more is ETCD_ANSWER_TOO_LARGE */
};

/* A response of the request's kind. It borrows from the plan's reads. Look at the arena's error. */
void *etcd_response_make(struct etcd_response *response, const struct etcd_op *request);

#endif
