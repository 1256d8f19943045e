/*
 * gathering - how long a leader waits for a fuller block.
 *
 * Pure. A block costs as much as a dozen bundles. Without a wait, many clients with one request
 * each spread over four small blocks. So after a block of a crowd, the leader waits while more
 * bundles arrive. The limit follows the time that the validators worked on that block, so that idle
 * machines hardly wait. Times are monotonic.
 */
#ifndef APM2_GATHERING_H
#define APM2_GATHERING_H

#include <stdbool.h>
#include <stdint.h>

#define GATHERING_CROWD 8u
#define GATHERING_ENOUGH 256u
#define GATHERING_MAX_MS 20u
/* Without a certificate by then, the core has to know that bundles wait. */
#define GATHERING_UNCERTIFIED_MS 200u

/* All zero: the leader does not wait. */
struct gathering {
    uint64_t until_ms; /* 0: it does not wait */
    uint64_t built_ms, round_trip_ms;
    bool is_certified;
};

struct gathering_facts {
    uint64_t now_ms;
    bool is_certified; /* the last block */
    bool has_enough;   /* for the next one */
};

/* The leader has built a block of `n_bundles`. The round trip is that to a quorum. */
struct gathering gathering_after(uint32_t n_bundles, uint64_t round_trip_ms, uint64_t now_ms);
/* True: the next block waits, at most until `until_ms`. */
bool gathering_goes_on(struct gathering *gathering, const struct gathering_facts *facts);

#endif
