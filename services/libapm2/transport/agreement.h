/*
 * agreement - decides whether enough validators give the same reply for one of them to be honest.
 *
 * Pure. Up to f = (n - 1) / 3 of n validators may lie, and all of them may tell the same lie. A
 * reply is therefore believed only when f + 1 validators give it.
 */
#ifndef APM2_LIBAPM2_AGREEMENT_H
#define APM2_LIBAPM2_AGREEMENT_H

#include "common/pure/base/ids.h"

/* One validator's reply, reduced to hashes that can be compared (opinion.h makes them). */
struct opinion {
    bool has_answered;
    struct hash fact; /* of the block, position and result codes, which never change */
    struct hash all;  /* of `fact` and the reply's lease data, which can change over time */
};

/* Returns f + 1. */
uint32_t agreement_needed(uint32_t n_validators);

/* True if at least `needed` of the n opinions have the same `all` as opinions[which], which counts
 * as one of them. */
bool agreement_reached(const struct opinion *opinions, uint32_t n, uint32_t which, uint32_t needed);

/* True if both validators have replied, and their `fact` differs. One of the two then lies, or has
 * a damaged state. */
bool agreement_contradicts(const struct opinion *one, const struct opinion *other);

#endif
