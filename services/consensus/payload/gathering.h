/*
 * gathering - how long a leader waits for a fuller block.
 *
 * Pure. A block costs as much as a dozen bundles. Without a wait, many clients with one request
 * each spread over four small blocks. So after a block of a crowd, the leader waits while more
 * bundles arrive. The limit follows the time that the validators worked on that block, so that idle
 * machines hardly wait.
 *
 * Clients that send their next request as soon as they have an outcome can all share one block. The
 * leader waits longer for them, until nearly all are back. If that keeps failing, the load is of
 * another kind, and the leader uses only the short wait for a while. Times are monotonic.
 */
#ifndef APM2_GATHERING_H
#define APM2_GATHERING_H

#include <stdint.h>

#define GATHERING_CROWD 8u
#define GATHERING_ENOUGH 256u
#define GATHERING_MAX_MS 20u
/* Without a certificate by then, the core has to know that bundles wait. */
#define GATHERING_UNCERTIFIED_MS 200u

/* Validators that are further apart gain more from several blocks under way than from a long wait.
 */
#define GATHERING_NEAR_MS 10u
/* After the commit, the long wait lasts at most so many times as long as the commit took. */
#define GATHERING_LONG_TIMES 5u
#define GATHERING_MISSES_MAX 12u
#define GATHERING_REST_MS 500u
#define GATHERING_REST_DOUBLINGS 6u

/* The leader's last block. */
struct gathering_block {
    uint32_t n_bundles;
    uint64_t built_ms;
    uint64_t round_trip_ms;    /* to a quorum */
    uint64_t long_wait_max_ms; /* after the certificate */
};

/* All zero: the leader does not wait. */
struct gathering {
    uint64_t until_ms; /* 0: it does not wait */
    struct gathering_block block;
    bool is_certified, is_committed, is_long;
    uint32_t n_clients; /* the most bundles in the mempool until the block was committed */
    uint32_t n_misses;  /* of the long wait, less its successes */
    uint32_t n_rests;
    uint64_t rest_until_ms; /* no long wait before */
};

struct gathering_facts {
    uint64_t now_ms;
    bool is_certified, is_committed; /* the last block */
    bool has_enough;                 /* for the next one */
    uint32_t n_bundles;              /* in the mempool, where they stay until their commit */
};

void gathering_begin(struct gathering *gathering, const struct gathering_block *block);
/* True: the next block waits, at most until `until_ms`. */
bool gathering_goes_on(struct gathering *gathering, const struct gathering_facts *facts);

#endif
