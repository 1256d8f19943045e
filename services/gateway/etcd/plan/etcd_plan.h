/*
 * etcd_plan - decides what a request has to read, and what it then writes.
 *
 * Pure. It evaluates a request on the keys as they were at one revision. That gives the answer of a
 * read, and of a write that the validators have evaluated at that revision (etcd_edits.h). It also
 * gives plain changes, which can be written on the condition that what was read is still so.
 *
 * Call etcd_plan_make, do the reads that are not done, and call it again, until it wants no more.
 */
#ifndef APM2_GATEWAY_ETCD_PLAN_H
#define APM2_GATEWAY_ETCD_PLAN_H

#include "services/gateway/etcd/message/etcd_error.h"
#include "services/gateway/etcd/plan/etcd_op.h"

/* Gets and deletes of more than one key, in the branches that a request takes, without a mirror. */
#define ETCD_RANGES_MAX 16u

struct etcd_read {
    const struct etcd_range *range; /* an empty one is read only for the revision */
    uint64_t limit;                 /* 0: none */
    uint64_t at;                    /* an old revision, only with a mirror; 0: the present */
    bool omits_values, only_counts;
    bool is_used;     /* by the last etcd_plan_make */
    bool is_decisive; /* a conditional write has to expect it */

    /* The result, which the caller fills in and owns. */
    bool is_done;
    uint64_t revision, count;
    const struct apm2_object **objects; /* by name */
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
    const char *prefix; /* of the caller's leases */
    struct etcd_read *reads;
    size_t n_reads, reads_max;
    bool has_mirror; /* the reads come from a mirror, which can repeat them after the write */
    uint64_t oldest_revision; /* that the mirror can read */
    bool is_for_validators; /* they will evaluate it: nothing is expected, and a range is one change
                             */

    struct apm2_change changes[OBJECT_WRITES_MAX];
    const struct etcd_range *ranges[OBJECT_WRITES_MAX]; /* by change; nullptr: it is of one name */
    uint32_t weights[OBJECT_WRITES_MAX];                /* of the names in those ranges */
    uint32_t n_changes;
    uint64_t revision;
    /* For ETCD_PLAN_REFUSE. For ETCD_PLAN_TORN it is the answer if the reads hold, or ETCD_OK. */
    struct etcd_error error;
};

enum etcd_verdict etcd_plan_make(struct etcd_plan *plan, struct etcd_op *request);

/* Whether one write can expect all decisive reads. */
bool etcd_plan_can_expect(const struct etcd_plan *plan);

/* Whether one of the first `n_changes` puts or deletes the name. */
bool etcd_plan_changes(const struct etcd_plan *plan, uint32_t n_changes, const char *name);

/* nullptr: the read has not found this name. */
const struct apm2_object *etcd_read_find(const struct etcd_read *read, const char *name);

/* Whether the cluster can cut the list short, as etcd's own store does for this get. */
bool etcd_get_reads_few(const struct etcd_get *get);

#endif
