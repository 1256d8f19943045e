/*
 * etcd_tally - adds up the operations in the branches that an evaluated request has taken.
 */
#ifndef APM2_ETCD_TALLY_H
#define APM2_ETCD_TALLY_H

#include "services/gateway/etcd/plan/etcd_plan.h"
#include "services/gateway/etcd/request/etcd_request.h"

/* About what the answer's keys and values take, at most. */
size_t etcd_tally_bytes(const struct etcd_op *op);
void etcd_tally_operations(struct metrics *metrics, const struct etcd_op *op);

#endif
