/*
 * draft - computes the state of an anchor from the last one and the records of its cut. Nothing
 * else enters, so all nodes get the same bytes.
 */
#ifndef APM2_ANTI_ENTROPY_DRAFT_H
#define APM2_ANTI_ENTROPY_DRAFT_H

#include "services/anti-entropy/merged/merged.h"

/* Returns 0 if all records of the cut are here, and otherwise the hash64 of an author. */
uint64_t draft_lacks(const struct merged_state *state, const struct wire_feed_cut *cut,
                     bool *ret_may_come);
/* Computes DRAFT and `drafted`, once nothing lacks. False: the records of this author, or with 0
 * the stored entries, do not fit. */
bool draft_make(struct merged_state *state, const struct anchor_copy *anchor, uint64_t *ret_author);
/* The same, unless it is there already, and true only if it is the state that the anchor names. */
bool draft_confirms(struct merged_state *state, const struct anchor_copy *anchor,
                    uint64_t *ret_author);

#endif
