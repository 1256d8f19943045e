/*
 * hand_over - which capabilities move to the new key when a key is replaced.
 *
 * Pure. key.h decides whether a rotation is allowed, and asks here first without a new key.
 */
#ifndef APM2_AUTHORITY_HAND_OVER_H
#define APM2_AUTHORITY_HAND_OVER_H

#include "services/consensus/authority/state/state.h"

/* What the actor may take from `from` goes to `to`: everything that is its own; of another's, what
 * stands below a capability of the actor. Returns a bit for each namespace in which a live one
 * moves. Without `to` (SLOT_NONE) it changes nothing. */
struct handover {
    uint32_t actor, from, to;
};
uint64_t capability_hand_over(struct authority *authority, const struct handover *handover);

#endif
