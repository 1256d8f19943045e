/*
 * key - actors' keys, replaced by their owners or by an actor above them.
 *
 * Pure. That the new key signed for its rotation is checked where a bundle arrives
 * (bundle_check_proofs), together with the bundle's own signature. The new key takes over
 * capabilities and leases and starts with unused nonces. The old key is not accepted any more,
 * but its history still verifies.
 *
 * An actor above takes over what stands below it, with the leases that count for it. The key keeps
 * what others have given to it, and can be given something again: otherwise anybody could make a
 * stranger's key useless by granting it a trifle first.
 *
 * A validator sees a rotation before it is ordered, and its member could make the new key an actor
 * first. So a rotation that concerns a joint namespace ends such gifts instead of failing.
 */
#ifndef APM2_AUTHORITY_KEY_H
#define APM2_AUTHORITY_KEY_H

#include "services/consensus/authority/state/state.h"

/* Returns the outcome and changes nothing unless it is APPLIED. */
enum outcome key_rotate(const struct act *act);

#endif
