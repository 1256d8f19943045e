/*
 * authors - decides which claims about signing keys (claim.h) the merge believes, under rules 5.
 *
 * Pure; private to the merge. A claim is in one of two states:
 *
 *   unconfirmed   At most f validators have made it. It has a row in RANGE_UNCONFIRMED, and its
 *                 entries count against the quota of the signing key itself.
 *   confirmed     More than f have. The key now has an origin, and the claim's accounts pay.
 *
 * For example, with four validators, n1 carries a report signed by key K, and claims that K belongs
 * to the actor whose first key was A. When n2's feed makes the same claim, the claim is confirmed,
 * and K's running totals count as A's. In n1's live state the claim is confirmed from the start. A
 * node believes its own claims, so that it can show the reports that it has accepted even while it
 * is cut off.
 *
 * A row in RANGE_CLAIM has the claim as `value`, and the hash64 of each witness in `seen`. Its
 * `total` and `count` are the bytes charged to the claim, inside and outside quotas. The row stays
 * until the horizon has passed it and both are zero.
 */
#ifndef APM2_OBSERVE_AUTHORS_H
#define APM2_OBSERVE_AUTHORS_H

#include "common/pure/observe/merge_state.h"

/* Notes that the node that wrote the record has made this claim, which must be well-formed. */
void authors_witness(struct merge *merge, const struct wire_feed_record *record, struct span claim);
/* Confirms a claim if it has enough witnesses now. `unconfirmed` is the key of its row in
 * RANGE_UNCONFIRMED. */
void authors_review(struct merge *merge, const struct entry_key *unconfirmed);
/* Returns the origin of the signing key `key`, or an empty span if no claim about it is
 * confirmed. */
struct span authors_origin(const struct merge *merge, struct span space, struct span key);
/* Drops a row of RANGE_CLAIM, unless entries are still charged to the claim. */
void authors_forget(struct merge *merge, struct span key, const struct wire_state_entry *row);

#endif
