/*
 * etcd_totals - the size of an op's answer, and the metrics of the ops that it has executed.
 *
 * etcd_run.c uses both after planning. The plan leaves two results in each op's `taken`:
 * `has_succeeded` says which branch of a transaction was taken, and only that branch counts.
 * `read` has the keys that a get, put or delete has found, and is nullptr if it has read nothing.
 */
#ifndef APM2_ETCD_TOTALS_H
#define APM2_ETCD_TOTALS_H

#include "services/gateway/etcd/plan/etcd_plan.h"
#include "services/gateway/etcd/request/etcd_request.h"

/* Returns a rough upper bound for the size of the keys and values in the answer. */
size_t etcd_totals_answer_bytes(const struct etcd_op *op);
/* Adds each operation to the metric of its kind. */
void etcd_totals_count_operations(struct metrics *metrics, const struct etcd_op *op);

#endif
