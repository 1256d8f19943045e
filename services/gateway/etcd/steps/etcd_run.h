/*
 * etcd_run - carries out one get, put, delete or transaction, and passes the result to `done`.
 *
 * An op is evaluated in one of three ways:
 *
 *   whole       The validators get the op with its compares and both branches, and evaluate it.
 *   on mirror   The gateway evaluates it on the mirror, and writes the resulting changes on the
 *               condition that the keys which it has read are unchanged.
 *   fetched     The same, but on keys that the gateway reads from the validators.
 *
 * etcd_choice.h chooses each step from the *facts* about the run. Some steps are *trials*, which
 * plan the op in one way and only add the result to the facts. Between the steps, a run waits in
 * one of these states, using the member in parentheses:
 *
 *   syncing    The mirror catches up with the validators, so that a read is linearizable (`wait`).
 *   loading    The request needs what the mirror is still loading (`fallback`).
 *   fetching   There is no mirror, and keys are being read from the validators (`reads`).
 *   queued     It waits behind the caller's other large writes or answers (`pause`).
 *   writing    Its event has been submitted (`write`).
 *   locking    It creates a lock's key, and has to wait behind native clients (`lock_wait`).
 *   written    The mirror catches up with the revision before the write, for the answer (`wait`).
 *
 * For example, a transaction compares a key and puts it. The validators evaluate it whole, and
 * write revision 41. The run waits until the mirror has revision 40, and evaluates the request
 * there to build the answer. A write that depends on the gateway's own reads starts again if they
 * are outdated.
 */
#ifndef APM2_ETCD_RUN_H
#define APM2_ETCD_RUN_H

#include "services/gateway/etcd/plan/etcd_large_writes.h"
#include "services/gateway/etcd/steps/etcd_fallback.h"
#include "services/gateway/etcd/steps/etcd_lock_wait.h"

struct etcd_result {
    const struct etcd_error *error; /* nullptr: none */
    void *response;                 /* the message that answers this kind of request */
    uint64_t revision;
};

/* The result is valid until the callback returns, or starts the run again. */
typedef void etcd_run_fn(void *state, const struct etcd_result *result);

/* A zeroed run is idle. */
struct etcd_run {
    /* `done` gets this pointer as `state`, so a handler makes the request the first member of its
     * state. */
    struct etcd_request *request;
    etcd_run_fn *done;
    struct etcd_arena arena;
    struct etcd_parser parser;
    size_t n_charged; /* the bytes of `arena` that count against the caller's memory limit */
    struct etcd_op *op;
    struct etcd_plan plan;
    struct etcd_reads reads;
    struct etcd_fallback fallback;
    struct etcd_wait wait;
    struct etcd_lock_wait lock_wait;
    struct pending write;
    size_t n_write_bytes; /* the size of the names and values in its write */
    struct etcd_pin pin;
    struct timer pause;
    uint64_t written; /* the revision of its write; 0: none yet */
    uint64_t synced;  /* the revision of its last sync, plus 1; 0: none yet */
    uint32_t n_retries;
    struct etcd_large_write large_write; /* its entry in the caller's queue of large writes */
    /* Rejections that earlier attempts got, and what they change in the next attempt. */
    bool is_write_denied; /* no right to write: no empty write is used to check reads */
    bool has_clashed;     /* clashing writes, or an object with a type: the op is not sent whole */
    bool has_exceeded_range; /* a range had more keys than declared: declare the maximum */
    bool is_fetching;        /* this attempt runs without a mirror */
    bool needs_mirror;       /* an attempt without a mirror has hit a limit */
};

/* `message` is as for etcd_parse, and its values have to outlive the run. `done` may be called
 * before this function returns. */
void etcd_run_start(struct etcd_run *run, struct etcd_request *request, const void *message,
                    etcd_run_fn *done);
void etcd_run_cancel(struct etcd_run *run);

#endif
