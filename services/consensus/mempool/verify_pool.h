/*
 * verify_pool - threads that parse bundles and check every signature in them.
 *
 * Jobs go in through a bounded queue that serves all origins in turn (verify_queue). Results come
 * out in batches: watch verify_pool_fd for input, then call verify_pool_drain. Results of
 * different jobs may come out of order. Everything here is called from the loop's thread. Start
 * it after the signer child is forked.
 *
 * A job's body belongs to the pool from a successful submit until it is drained.
 */
#ifndef APM2_VERIFY_POOL_H
#define APM2_VERIFY_POOL_H

#include "common/pure/base/err.h"
#include "services/consensus/mempool/verify_queue.h"

struct verify_pool;

struct verify_pool_config {
    struct hash chain;
    struct bundle_limits limits;
    uint32_t n_threads; /* 1..VERIFY_THREADS_MAX */
    uint32_t jobs_max;  /* queued, running and not yet drained; half of them validators' */
    uint64_t bytes_max; /* of their bodies; likewise */
    /* A bundle of up to this size that finds the threads idle is checked at once, by the caller.
     * Waking a thread and being woken by it would take longer. */
    uint32_t at_once_bytes_max;
    /* The results of a client's signer that has so much inside come out apart from the others, by
     * verify_pool_take_bulk, because their admission may take long. 0: none do. */
    uint32_t bulk_bytes;
    struct slot_seed seed;
};

#define VERIFY_THREADS_MAX 64u
/* A few events, and too small for more than a few signatures. */
#define VERIFY_AT_ONCE_BYTES_MAX 1024u
/* Between two drains. So many take about 2 ms if their keys have no tables. */
#define VERIFY_AT_ONCE_MAX 32u
#define VERIFY_BULK_BYTES (64u * KIB)

[[nodiscard]] enum apm_err verify_pool_start(const struct verify_pool_config *config,
                                             struct verify_pool **ret_pool);

/* Takes job->body over. APM_ERR_BUSY when the origin has as much inside as there is room left: the
 * body stays the caller's. */
[[nodiscard]] enum apm_err verify_pool_submit(struct verify_pool *pool,
                                              const struct verify_job *job);

/* Readable while results wait. */
int verify_pool_fd(const struct verify_pool *pool);

/* The results of such checks wait. The descriptor does not show them, so the caller has to drain
 * them before it sleeps. */
bool verify_pool_has_checked_at_once(const struct verify_pool *pool);

/* Moves up to `max` results out, with their bodies; returns how many. */
size_t verify_pool_drain(struct verify_pool *pool, struct verify_job *ret_jobs, size_t max);

/* The descriptor announces only the first of these results. False: there is none. */
bool verify_pool_take_bulk(struct verify_pool *pool, struct verify_job *ret_job);

/* Is a bundle of this id inside? An id covers every byte, so it is the same one. */
bool verify_pool_has(const struct verify_pool *pool, const struct hash *id);

/* A validator offers these ids, or a block lists them (`offerer` nullptr). Those that wait move up
 * in their origins' queues, but not at the word of the origin itself. */
void verify_pool_hurry(struct verify_pool *pool, struct span ids, const struct key *offerer);

/* Jobs queued, running or not yet drained: for metrics. */
uint32_t verify_pool_depth(struct verify_pool *pool);

/* Stops the threads and drops whatever is still inside. nullptr is fine. */
void verify_pool_stop(struct verify_pool **pool);

#endif
