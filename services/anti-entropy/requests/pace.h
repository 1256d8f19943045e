/*
 * pace - slows a tenant down that reports faster than anchors can follow.
 *
 * Pure. An anchor merges all records since the last one again, while more arrive. Without a limit,
 * one tenant could make each anchor take longer than the last, and delay everybody's proofs. Work
 * is counted in items, and one more for each KiB.
 */
#ifndef APM2_REQUESTS_PACE_H
#define APM2_REQUESTS_PACE_H

#include <stdint.h>

struct pace_facts {
    uint64_t now_ms;
    uint64_t anchor;          /* the number of the last one */
    uint64_t unanchored_work; /* of all tenants and nodes */
};

/* Begins as zeros. */
struct tenant_pace {
    uint64_t anchor, work; /* what this node has accepted since that anchor */
    uint64_t ready_ms;
};

bool pace_allows(const struct tenant_pace *pace, uint64_t now_ms);
/* For an accepted report. Returns true if it is time for an anchor. */
bool pace_charge(struct tenant_pace *pace, const struct pace_facts *facts, uint64_t work);

#endif
