/*
 * feed_share - how much of each author's observations a node keeps.
 *
 * Pure. An author has three shares, and the namespace of a feed says which one it counts against.
 * Telemetry therefore never takes the room of evidence or of governance, on the author's node or on
 * a node that replicates it. The setting author_share bounds all three.
 */
#ifndef APM2_FEED_SHARE_H
#define APM2_FEED_SHARE_H

#include "common/pure/base/ids.h"

/* The namespace in which nodes publish proofs of misbehaviour. */
#define FEEDS_EVIDENCE "evidence"
/* The namespace of proposals and approvals. No ledger's name has a slash. */
#define FEEDS_GOVERNANCE "kernel/governance"

enum feed_share { SHARE_TELEMETRY, SHARE_EVIDENCE, SHARE_GOVERNANCE, SHARE_END };

enum feed_share feed_share_of(struct span space);
/* "telemetry", "evidence" or "governance". */
const char *feed_share_name(enum feed_share share);
uint64_t feed_share_bytes(enum feed_share share, uint64_t author_share);

/* The last quarter of a share is for tenants that have taken less than is left. `used` includes the
 * new report, and `taken` is what its tenant had before. */
static inline bool feed_share_admits(uint64_t share, uint64_t used, uint64_t taken)
{
    return used <= share - share / 4 || used + taken <= share;
}

#define FEED_SHARE_TAKEN_TEXT                                                                      \
    "this tenant has filled most of the node's share for observations: wait for an anchor, "       \
    "remove values, or raise author_share"

#endif
