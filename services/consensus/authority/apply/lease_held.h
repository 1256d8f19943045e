/*
 * lease_held - the events about a lease that is held: renewing, claiming and releasing it.
 *
 * Pure. The handlers return the outcome, and change nothing unless it is APPLIED.
 */
#ifndef APM2_AUTHORITY_LEASE_HELD_H
#define APM2_AUTHORITY_LEASE_HELD_H

#include "services/consensus/authority/state/state.h"

enum outcome lease_renew(const struct act *act);
enum outcome lease_renew_with_grace(const struct act *act);
enum outcome lease_release(const struct act *act);
/* Once the last release can no longer become a recall: deletes the released lease's key. */
void lease_close_vacancy(const struct act *act);

/* What LeaseClaimed and LeaseAbandoned do to a grant. */
enum outcome lease_take_up(const struct act *act);
enum outcome lease_decline(const struct act *act);

#endif
