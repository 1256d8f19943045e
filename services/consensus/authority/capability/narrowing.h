/*
 * narrowing - gives a capability new terms, and keeps its descendants within them.
 *
 * Pure; private to the authority. Knows nothing about who may do that.
 */
#ifndef APM2_AUTHORITY_NARROWING_H
#define APM2_AUTHORITY_NARROWING_H

#include "common/pure/event/capability_terms.h"
#include "services/consensus/authority/state/state.h"

/* The capability is live. The terms may borrow its own present prefix. */
void capability_set_terms(struct authority *authority, uint32_t slot,
                          const struct capability_terms *terms);

/* Takes from each descendant what its parent no longer allows, and revokes those that have nothing
 * left. It visits at most the `n_below` of `top`. */
void narrowing_of_descendants(struct authority *authority, uint32_t top);

#endif
