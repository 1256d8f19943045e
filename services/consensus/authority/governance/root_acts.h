/*
 * root_acts - the root of a joint namespace acts, with T0's approval.
 *
 * Pure; private to the authority. A RootActsApproved opens a bundle and names the hash of the
 * events behind it. If it is applied, those events run as the root's, through their ordinary
 * handlers. Otherwise none of them runs. The bundle's signer only delivers it.
 *
 * A rejected act does not stop the following ones. If it did, a member could block its expulsion by
 * revoking one of its own capabilities first.
 */
#ifndef APM2_AUTHORITY_ROOT_ACTS_H
#define APM2_AUTHORITY_ROOT_ACTS_H

#include "services/consensus/authority/state/state.h"

/* Does the bundle begin with a RootActsApproved, under rules that know this type? */
bool root_acts_open(const struct authority *authority, const struct bundle_view *bundle);

/* May an event of this type follow it? */
bool root_acts_allow(const struct authority *authority, enum event_type type);

/* The outcome that the act's RootActsApproved would have. Changes nothing. */
enum outcome root_acts_judge(const struct act *act);

/* The handler. Its caller then makes the root the actor of the rest of the bundle. */
enum outcome namespace_approve_acts(const struct act *act);

#endif
