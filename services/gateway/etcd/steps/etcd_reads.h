/*
 * etcd_reads - performs the reads that a plan (etcd_plan.h) asks for.
 *
 * With a mirror, etcd_reads_plan alternates between planning and reading until the plan is
 * complete, and does not wait. Without one, the run calls etcd_reads_fetch each time the plan wants
 * reads, and plans again in `done`.
 */
#ifndef APM2_ETCD_READS_H
#define APM2_ETCD_READS_H

#include "services/gateway/etcd/plan/etcd_plan.h"
#include "services/gateway/etcd/request/etcd_request.h"

/* A zeroed struct is idle. The owner sets the first four members. */
struct etcd_reads {
    struct etcd_request *request;
    struct etcd_plan *plan;
    void (*done)(void *state, const struct etcd_error *error);
    void *state;

    struct etcd_reading *readings; /* one for each of the plan's reads */
    size_t n_awaited;              /* lists that the validators have not answered yet */
    size_t n_bytes;                /* the size of the results so far */
    bool is_large; /* it is one of the caller's few requests that may fetch much at a time */
    struct timer pause;
};

/* Returns how many keys one request may scan: twice the mirror's keys, plus a fixed number. That
 * bounds the time for which the request blocks the event loop. */
size_t etcd_reads_rows_max(const struct etcd_mirror *mirror);

/* Plans the request on the mirror as of the revision. The plan points into the mirror, so use it
 * before returning to the event loop. */
enum etcd_verdict etcd_reads_plan(struct etcd_reads *reads, struct etcd_op *request,
                                  uint64_t revision);
/* Does the same on another store. */
enum etcd_verdict etcd_reads_plan_on(struct etcd_reads *reads, struct etcd_op *request,
                                     const struct etcd_store *store, uint64_t revision);
/* Returns the arguments for a libapm2 list of all objects in the range. */
struct apm2_selection etcd_reads_select(const struct etcd_range *range);
/* Asks the validators for the plan's reads that are not done, and then calls `done`. */
void etcd_reads_fetch(struct etcd_reads *reads);
/* Cancels the reads and frees their results, so that the plan has none. */
void etcd_reads_forget(struct etcd_reads *reads);

#endif
