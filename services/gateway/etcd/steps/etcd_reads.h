/*
 * etcd_reads - does the reads that a plan asks for: from the mirror, or else from the validators.
 */
#ifndef APM2_ETCD_READS_H
#define APM2_ETCD_READS_H

#include "services/gateway/etcd/plan/etcd_plan.h"
#include "services/gateway/etcd/request/etcd_request.h"

/* Zeroed, it is idle. Set the first four members. */
struct etcd_reads {
    struct etcd_request *request;
    struct etcd_plan *plan;
    void (*done)(void *state, const struct etcd_error *error);
    void *state;

    struct etcd_reading *readings; /* one for each of the plan's reads */
    size_t n_awaited, n_bytes;
    bool is_large;
    struct timer pause;
};

/* How many keys one request may look at, which bounds the time for which others wait. */
size_t etcd_reads_rows_max(const struct etcd_mirror *mirror);

/* Plans the request on the mirror as of the revision. The plan borrows from the mirror, so use it
 * before the running callback returns. */
enum etcd_verdict etcd_reads_plan(struct etcd_reads *reads, struct etcd_op *request,
                                  uint64_t revision);
/* Likewise on another store. */
enum etcd_verdict etcd_reads_plan_on(struct etcd_reads *reads, struct etcd_op *request,
                                     const struct etcd_store *store, uint64_t revision);
/* All objects of the range. */
struct apm2_selection etcd_reads_select(const struct etcd_range *range);
/* Asks the validators for the plan's reads that are not done, and then calls `done`. */
void etcd_reads_fetch(struct etcd_reads *reads);
/* The plan has no reads afterwards. */
void etcd_reads_forget(struct etcd_reads *reads);

#endif
