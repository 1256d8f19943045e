/*
 * etcd_run - carries out one range, put, delete or transaction.
 *
 * etcd_choice.h decides each step. A conditional write whose condition fails starts again.
 */
#ifndef APM2_ETCD_RUN_H
#define APM2_ETCD_RUN_H

#include "services/gateway/etcd/plan/etcd_large_writes.h"
#include "services/gateway/etcd/steps/etcd_detour.h"
#include "services/gateway/etcd/steps/etcd_turn.h"

struct etcd_result {
    const struct etcd_error *error; /* nullptr: none */
    void *response;                 /* of the request's kind */
    uint64_t revision;
};

/* The result is valid until this returns, or starts the run anew. */
typedef void etcd_run_fn(void *state, const struct etcd_result *result);

/* Zeroed, it is idle. */
struct etcd_run {
    struct etcd_request *request; /* also the state for `done`: the first member of its job */
    etcd_run_fn *done;
    struct etcd_arena arena;
    struct etcd_parser parser;
    size_t n_charged;
    struct etcd_op *op;
    struct etcd_plan plan;
    struct etcd_reads reads;
    struct etcd_detour detour;
    struct etcd_wait wait;
    struct etcd_turn turn;
    struct pending write;
    size_t n_write_bytes;
    struct etcd_pin pin;
    struct timer pause;
    uint64_t written; /* the revision of its write; 0: none yet */
    uint64_t synced;  /* the revision of its last sync, plus 1; 0: none yet */
    uint32_t n_retries;
    struct etcd_large_write large_write;
    bool is_write_denied, has_clashed, has_outgrown;
    bool is_fetching;  /* this attempt does without a mirror */
    bool needs_mirror; /* it was refused without one */
};

/* `message` is as for etcd_parse. Its values have to outlive the run. `done` may run at once. */
void etcd_run_start(struct etcd_run *run, struct etcd_request *request, const void *message,
                    etcd_run_fn *done);
void etcd_run_cancel(struct etcd_run *run);

#endif
