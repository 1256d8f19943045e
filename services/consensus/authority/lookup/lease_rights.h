/*
 * lease_rights - whose a lease is: who may renew it, release it, or bind other things to it.
 *
 * Pure. Each question is about the signer of an event.
 */
#ifndef APM2_AUTHORITY_LEASE_RIGHTS_H
#define APM2_AUTHORITY_LEASE_RIGHTS_H

#include "services/consensus/authority/lookup/capability.h"

/* Is the signer its issuer or its holder, or has it the capability that pays for it? */
bool lease_is_own(const struct act *act, const struct lease *lease);
bool lease_may_release(const struct act *act, const struct lease *lease);

/* A session is a live lease of the same signer that belongs to no session itself. */
bool lease_is_session(const struct act *act, const struct hash *id);

/* A session's own lease is named after the prefix of its capability. If an amendment has narrowed
 * that prefix, the session can still be renewed and released, provided that all its leases lie
 * within the new prefix. Otherwise it runs out with them, and so their holder learns of the loss.
 */
bool lease_is_narrowed_session(const struct authority *authority,
                               const struct capability_need *need);

/* May the signer change a typed object that is bound to this lease? */
bool lease_may_step_on(const struct act *act, const struct lease *lease);

#endif
