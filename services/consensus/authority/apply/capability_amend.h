/*
 * capability_amend - CapabilityAmended changes the terms of a live capability.
 *
 * Pure. The capability keeps its slot, and so its descendants, leases and counts. Each capability
 * still lies within its parent afterwards, because descendants are narrowed in the same event. The
 * event pays for that walk. The handler changes nothing unless it returns APPLIED.
 */
#ifndef APM2_AUTHORITY_CAPABILITY_AMEND_H
#define APM2_AUTHORITY_CAPABILITY_AMEND_H

#include "services/consensus/authority/state/state.h"

enum outcome capability_amend(const struct act *act);

#endif
