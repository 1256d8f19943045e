/*
 * capability_revoke - CapabilityRevoked ends a capability with all below it, and their leases if it
 * asks for that.
 *
 * Pure. The handler returns the outcome, and changes nothing unless it is APPLIED.
 */
#ifndef APM2_AUTHORITY_CAPABILITY_REVOKE_H
#define APM2_AUTHORITY_CAPABILITY_REVOKE_H

#include "services/consensus/authority/state/state.h"

enum outcome capability_revoke(const struct act *act);

#endif
