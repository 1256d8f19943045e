/*
 * authors - decides which claims about keys (claim.h) the merge believes, under rules 5.
 *
 * Pure; private to the merge. A claim is in one of two states:
 *
 *   unconfirmed   At most f validators have made it. It has a row in RANGE_UNCONFIRMED, and its
 *                 entries count against the quota of the key.
 *   confirmed     More than f have. The key now has an origin, and the claim's accounts pay.
 *
 * For example, with four validators n1 carries a report of key K, and claims that K belongs to the
 * actor whose first key was A. When n2's feed makes the same claim, the claim is confirmed, and K's
 * totals count as A's. In n1's live state that is so from the start: a node believes its own
 * claims, so that it shows what it has accepted even while it is cut off.
 *
 * A row in RANGE_CLAIM has the claim as `value`, and the hash64 of each witness in `seen`. It stays
 * until the horizon has passed it and no entry refers to it.
 */
#ifndef APM2_OBSERVE_AUTHORS_H
#define APM2_OBSERVE_AUTHORS_H

#include "common/pure/observe/merge_state.h"

/* Notes that the record's author has made this claim. The claim must be well-formed. */
void authors_witness(struct merge *merge, const struct wire_feed_record *record, struct span claim);
/* Confirms the claim with this key in RANGE_UNCONFIRMED, if it has enough witnesses now. */
void authors_review(struct merge *merge, const struct entry_key *unconfirmed);
/* Returns the key's origin, or an empty span while no claim about the key is confirmed. */
struct span authors_origin(const struct merge *merge, struct span space, struct span key);
/* Drops a row of RANGE_CLAIM, unless entries still refer to it. */
void authors_forget(struct merge *merge, struct span key, const struct wire_state_entry *row);

#endif
