/*
 * etcd_plan - decides what a request has to read, and what it then writes.
 *
 * Pure. The cluster knows nothing of etcd's transactions. The gateway reads what the compares and
 * operations need, evaluates them here, and writes the changes on the condition that everything it
 * has read is still so. The request then takes effect at that write, as if it had run there.
 *
 * Call etcd_plan_make, do the reads that are not done, and call it again, until it wants no more.
 */
#ifndef APM2_GATEWAY_ETCD_PLAN_H
#define APM2_GATEWAY_ETCD_PLAN_H

#include "services/gateway/etcd/etcd_error.h"
#include "services/gateway/etcd/etcd_op.h"

/* Gets and deletes of more than one key, in the branches that a request takes. */
#define ETCD_RANGES_MAX 16u

struct etcd_read {
    const struct etcd_range *range; /* an empty one is read only for the revision */
    uint64_t limit;                 /* 0: none */
    bool omits_values, only_counts;
    bool is_used; /* by the last etcd_plan_make */

    /* The result, which the caller fills in and owns. */
    bool is_done;
    uint64_t revision, count;
    struct apm2_object *objects; /* by name */
    size_t n;
};

enum etcd_verdict {
    ETCD_PLAN_READ,   /* the reads that are used and not done come first */
    ETCD_PLAN_ANSWER, /* nothing changes, and all reads held together at `revision` */
    ETCD_PLAN_TORN,   /* nothing changes, but the reads may never have held together */
    ETCD_PLAN_WRITE,
    ETCD_PLAN_REFUSE,
};

struct etcd_plan {
    /* Given. `reads` has room for one read for each compare and leaf of the request, and one more.
     * Reads keep their places from call to call. */
    const char *prefix;
    struct etcd_read *reads;
    size_t n_reads, reads_max;

    struct apm2_change changes[APM2_CHANGES_MAX];
    uint32_t n_changes;
    uint64_t revision;
    /* For ETCD_PLAN_REFUSE. For ETCD_PLAN_TORN it is the answer if the reads hold, or ETCD_OK. */
    struct etcd_error error;
};

enum etcd_verdict etcd_plan_make(struct etcd_plan *plan, struct etcd_op *request);

/* Whether one write can expect all reads that are used. Always true for ETCD_PLAN_WRITE. */
bool etcd_plan_can_expect(const struct etcd_plan *plan);

/* NULL: the read has not found this name. */
const struct apm2_object *etcd_read_find(const struct etcd_read *read, const char *name);

/* Whether the cluster can cut the list short, as etcd's own store does for this get. */
bool etcd_get_reads_few(const struct etcd_get *get);

#endif
