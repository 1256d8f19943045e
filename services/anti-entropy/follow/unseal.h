/*
 * unseal - restores a sealed cut from the names of the feeds that this node knows.
 */
#ifndef APM2_ANTI_ENTROPY_UNSEAL_H
#define APM2_ANTI_ENTROPY_UNSEAL_H

#include "services/anti-entropy/merged/merged.h"

/* Returns 0 if the anchor's cut is restored and all its records are here, so that its state can be
 * computed. Otherwise returns the hash64 of an author whose feed or records are missing. */
uint64_t cut_lacks(const struct merged_state *state, struct anchor_copy *anchor,
                   bool *ret_may_come);

#endif
