/*
 * capability_grant - CapabilityGranted, CapabilityDelegated and KeyEnrolled make a capability below
 * another.
 *
 * Pure. This is where the rules of capabilities, logins, members and quotas meet, and where an
 * approver's new capability gives it a vote. The handlers return the outcome, and change nothing
 * unless it is APPLIED.
 */
#ifndef APM2_AUTHORITY_CAPABILITY_GRANT_H
#define APM2_AUTHORITY_CAPABILITY_GRANT_H

#include "services/consensus/authority/state/state.h"

enum outcome capability_grant(const struct act *act);
enum outcome capability_delegate(const struct act *act);
enum outcome capability_enrol(const struct act *act);

#endif
