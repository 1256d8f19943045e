/* Walks the branches that an evaluated request has taken, to size its answer and to count it in the
 * metrics. An op's `get` and `txn` are zeroed unless it is of that kind, so the code reads them
 * without checking the kind: any op but a transaction has two empty branches. */
#include "services/gateway/etcd/steps/etcd_totals.h"

#include <string.h>

size_t etcd_totals_answer_bytes(const struct etcd_op *op)
{
    const struct etcd_branch *branch =
        op->taken.has_succeeded ? &op->txn.success : &op->txn.failure;
    const struct etcd_read *read = op->taken.read;
    size_t size = 0, largest = 0;

    for (size_t i = 0; i < branch->n; i++)
        size += etcd_totals_answer_bytes(&branch->ops[i]);
    /* A put or delete returns keys only if the client wants the previous values. */
    if (read == nullptr || op->get.is_count_only ||
        (op->kind != ETCD_OP_GET && !op->wants_previous))
        return size;
    for (size_t i = 0; i < read->n; i++) {
        size_t each = strlen(read->objects[i]->name) +
                      (op->get.is_keys_only ? 0 : read->objects[i]->value_size);
        size += each;
        largest = each > largest ? each : largest;
    }
    /* A get returns at most `limit` keys, so limit * largest is a bound too. The division tests
     * whether that bound is the smaller one, without the risk of overflow; + 1 avoids dividing by
     * 0. */
    return op->get.limit > 0 && (uint64_t)op->get.limit < size / (largest + 1)
               ? largest * (size_t)op->get.limit
               : size;
}

void etcd_totals_count_operations(struct metrics *metrics, const struct etcd_op *op)
{
    static const enum metric counters[] = {[ETCD_OP_GET] = METRIC_etcd_ranges,
                                           [ETCD_OP_PUT] = METRIC_etcd_puts,
                                           [ETCD_OP_DELETE] = METRIC_etcd_deletes,
                                           [ETCD_OP_TXN] = METRIC_etcd_txns};
    const struct etcd_branch *branch =
        op->taken.has_succeeded ? &op->txn.success : &op->txn.failure;

    metric_add(metrics, counters[op->kind], LABEL_none, 1);
    for (size_t i = 0; i < branch->n; i++)
        etcd_totals_count_operations(metrics, &branch->ops[i]);
}
