/*
 * check_lease - what executed blocks do to leases, judged from their results.
 *
 * It follows the holder of each resource from what clients asked, the outcomes stored with each
 * block, and what a query shows. It shares no code with authority/ or replica/.
 */
#ifndef APM2_SIM_CHECK_LEASE_H
#define APM2_SIM_CHECK_LEASE_H

#include "tests/sim/checkers/check_object.h"
#include "tests/sim/checkers/check_queue.h"
#include "tests/sim/world/clients.h"

struct host;
struct world;

/* X(NAME, text in the report) */
#define LEASE_COUNTS(X)                                                                            \
    X(GRANTS, "grants")                                                                            \
    X(CONFLICTS, "conflicts")                                                                      \
    X(RENEWALS, "renewals")                                                                        \
    X(RELEASES, "releases")                                                                        \
    X(EXPIRIES, "expiries")                                                                        \
    X(HAND_OVERS, "grants to waiters")                                                             \
    X(CLAIMS, "claims")                                                                            \
    X(ABANDONED, "places and grants given up")                                                     \
    X(LOST, "calls for a lease that had ended")                                                    \
    X(NOT_HOLDER, "calls for a rival's lease")                                                     \
    X(OBJECT_WRITES, "changes of objects")                                                         \
    X(OBJECT_REFUSALS, "refused changes of objects")                                               \
    X(OBJECT_ENDS, "objects that ended with a lease")                                              \
    X(REPEATS, "bundles that were ordered again")                                                  \
    X(BLOCKS_IN_PARTS, "blocks executed in parts")                                                 \
    X(BLOCKS_REPLAYED, "blocks replayed at a start")                                               \
    X(STATES_RESTORED, "replicas restored from a saved state")                                     \
    X(MOVED_BACK, "leases moved back by a rewind")                                                 \
    X(RECOVERIES, "recoveries taken up")                                                           \
    X(DISASTERS, "recoveries from a backup")                                                       \
    X(RETURNS, "old nodes that returned")

#define LEASE_COUNT_ENUM(name, text) LEASE_##name,
enum lease_count { LEASE_COUNTS(LEASE_COUNT_ENUM) LEASE_COUNTS_END };

const char *lease_count_name(enum lease_count count);

/* A query's answer about one resource. */
struct shown_lease {
    bool is_held;
    struct hash grant;
    uint64_t token, expires_ms;
};

/* What one host's replica made of a block. */
struct block_result {
    uint32_t block;
    uint32_t n_requests;
    const struct request *requests[REQUESTS_MAX]; /* in the block's order */
    uint64_t height;
    struct span outcomes; /* common/pure/ledger/records.h */
    struct hash root;
    uint32_t n_repeats;          /* bundles whose signers were not charged again */
    uint64_t n_blocks, n_events; /* since genesis */
    uint64_t saved_digest;       /* of the saved state; 0: none is saved at this height */
    struct shown_lease shown[N_RESOURCES];
    const uint64_t *revisions; /* by event: what its writer is told */
    struct shown_object objects[N_OBJECTS];
};

/* A resource and its newest grant. */
struct checked_lease {
    bool is_held;
    uint32_t client;
    struct hash grant, grant_before; /* zero: there was none */
    uint64_t renewed_ms, expires_ms; /* block times of the promise that lasts longest */
    uint64_t promised_ms;            /* virtual time until which its holder may work */
    uint64_t claim_ttl_ms;           /* not 0: granted to a waiter, and not claimed */
    bool is_abandoned;
    struct checked_queue queue;
    uint64_t token;          /* the highest that was shown */
    struct hash token_grant; /* whose it is; zero: none was shown */
};

/* All zero at genesis. */
struct checked_leases {
    uint32_t block;    /* the newest that was judged */
    uint64_t requests; /* that blocks have held, a bit each */
    uint64_t n_events;
    struct checked_lease resources[N_RESOURCES];
    struct checked_objects objects;
};

/* A block that no host has executed yet has to follow the newest executed one. */
bool check_extends_executed(struct world *world, const struct host *host, uint32_t block);
/* A host has executed or replayed a block. The first result of a block is judged and kept in the
 * pool, and every later one has to equal it. */
void check_executed(struct world *world, const struct host *host,
                    const struct block_result *result);
/* What a query showed between two parts of a block, and after the block. */
void check_read(struct world *world, const struct host *host,
                const struct shown_lease during[N_RESOURCES],
                const struct shown_lease after[N_RESOURCES]);
/* A host's replica took up T0's recovery to `next`, and has these validators now. */
void check_recovered(struct world *world, const struct host *host, const struct members *next,
                     const struct members *installed);

#endif
