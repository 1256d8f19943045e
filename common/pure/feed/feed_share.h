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

#endif
