/*
 * etcd_rows - the keys that one operation of a planned request sees and returns.
 *
 * Pure. An operation sees what was read, with the request's earlier changes applied.
 */
#ifndef APM2_GATEWAY_ETCD_ROWS_H
#define APM2_GATEWAY_ETCD_ROWS_H

#include "services/gateway/etcd/plan/etcd_plan.h"

struct etcd_rows {
    /* Given, with room for the objects of the operation's read and for the plan's changes. */
    const struct apm2_object **list;
    size_t n;
    uint64_t count; /* of the whole range, whatever the filters and the limit are */
    bool has_more;
    struct apm2_object written[OBJECT_WRITES_MAX];
};

/* For a get, after its filters, order and limit. For a put or a delete, the keys as they were
 * before it. `revision` is that of the request's write. The operation has a read (MUST). */
void etcd_rows_select(const struct etcd_plan *plan, const struct etcd_op *op, uint64_t revision,
                      struct etcd_rows *rows);

#endif
