/*
 * base - the anchored state: loading it, adopting the next one, and checking it for damage.
 */
#ifndef APM2_ANTI_ENTROPY_BASE_H
#define APM2_ANTI_ENTROPY_BASE_H

#include "services/anti-entropy/merged/merged.h"

void base_load(struct merged_state *state);
/* DRAFT holds the state of this manifest. */
void base_adopt(struct merged_state *state, const struct manifest *next, bool is_fetched);
void base_scrub(struct merged_state *state, bool has_ledger_anchor);
/* Sets the roots and sizes of the chosen buckets. */
void base_hash(struct merged_state *state, enum layer layer, const bool *chosen, struct hash *roots,
               uint8_t *sizes);

#endif
