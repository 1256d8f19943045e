/*
 * etcd_totals - totals over the operations that an evaluated request has executed. Of a
 * transaction, only the branch that was taken counts. etcd_run.c uses them before it answers.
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
