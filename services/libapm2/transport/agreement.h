/*
 * agreement - whether so many validators say the same that one of them at least is honest.
 *
 * Pure. Up to f = (n - 1) / 3 of n validators may lie, and tell the same lie: f + 1 have to agree.
 */
#ifndef APM2_LIBAPM2_AGREEMENT_H
#define APM2_LIBAPM2_AGREEMENT_H

#include "common/pure/base/ids.h"

/* What one validator says of one matter, as hashes. */
struct opinion {
    bool has_answered;
    struct hash fact; /* what never changes: here honest validators do not differ */
    struct hash all;  /* with what may have changed between their answers */
};

uint32_t agreement_needed(uint32_t n_validators);

/* Do `needed` of the n say all that the which says, itself included? */
bool agreement_reached(const struct opinion *opinions, uint32_t n, uint32_t which, uint32_t needed);

/* One of the two lies, or its state is damaged. */
bool agreement_contradicts(const struct opinion *one, const struct opinion *other);

#endif
