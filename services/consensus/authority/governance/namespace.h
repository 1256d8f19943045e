/*
 * namespace - what it takes to have another namespace.
 *
 * Pure. Those of genesis are there from the beginning; T0 approves others. The block that makes one
 * holds nothing else, so that no event can stand before and after it in one block.
 */
#ifndef APM2_AUTHORITY_NAMESPACE_H
#define APM2_AUTHORITY_NAMESPACE_H

#include "services/consensus/authority/governance/validator.h"

/* Would the event be applied, in a config block of this time, if its bundle is about `space`?
 * MUST: it is a NamespaceCreated. */
enum outcome namespace_judge(const struct authority *authority,
                             const struct validator_change *change, struct span space);

/* Changes nothing unless it is APPLIED. */
enum outcome namespace_create(const struct act *act);

#endif
