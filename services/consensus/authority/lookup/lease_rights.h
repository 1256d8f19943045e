/*
 * lease_rights - whose a lease is: who may renew it, release it, or bind other things to it.
 *
 * Pure. Each question is about the signer of an event.
 */
#ifndef APM2_AUTHORITY_LEASE_RIGHTS_H
#define APM2_AUTHORITY_LEASE_RIGHTS_H

#include "services/consensus/authority/state/state.h"

/* Is the signer its issuer or its holder, or has it the capability that pays for it? */
bool lease_is_own(const struct act *act, const struct lease *lease);
bool lease_may_release(const struct act *act, const struct lease *lease);

/* A session is a live lease of the same signer that belongs to no session itself. */
bool lease_is_session(const struct act *act, const struct hash *id);

/* May the signer change a typed object that is bound to this lease? */
bool lease_may_step_on(const struct act *act, const struct lease *lease);

#endif
