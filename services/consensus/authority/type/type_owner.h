/*
 * type_owner - who may change a registered type.
 *
 * Pure. Both questions are about the signer of an event.
 */
#ifndef APM2_AUTHORITY_TYPE_OWNER_H
#define APM2_AUTHORITY_TYPE_OWNER_H

#include "services/consensus/authority/type/type.h"

/* May the act's signer register a version for this name? */
bool type_owner_may_register(const struct act *act, struct span name);

/* A type belongs to the root or member that registered its newest version. May the signer, given
 * the right `schema/register`, change this type and cancel its approvals? */
bool type_owner_may_govern(const struct act *act, const struct type *type);

#endif
