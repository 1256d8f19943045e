/*
 * authors - which claims about keys (claim.h) the merge believes, under the rules 5.
 *
 * Pure; private to the merge. A claim is confirmed when more than f validators have made it. From
 * then on its key has an origin, and its accounts are charged. A node's live state also confirms
 * that node's own claims, so that it shows what it has accepted while it is cut off.
 *
 * A row of RANGE_CLAIM has the claim as `value`, and the marks of its witnesses as `seen`. It stays
 * until the horizon, and for as long as entries name it.
 */
#ifndef APM2_OBSERVE_AUTHORS_H
#define APM2_OBSERVE_AUTHORS_H

#include "common/pure/observe/merge_state.h"

/* The author of the record makes this claim, which decodes. */
void authors_witness(struct merge *merge, const struct wire_feed_record *record, struct span claim);
/* Confirms the claim of this key of RANGE_UNCONFIRMED if it has the witnesses. */
void authors_review(struct merge *merge, const struct entry_key *unconfirmed);
/* Empty while no claim about the key is confirmed. */
struct span authors_origin(const struct merge *merge, struct span space, struct span key);
/* Drops a row of RANGE_CLAIM, unless it is in use. */
void authors_forget(struct merge *merge, struct span key, const struct wire_state_entry *row);

#endif
