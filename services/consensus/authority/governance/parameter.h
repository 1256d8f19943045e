/*
 * parameter - T0 changes a parameter of genesis for all nodes.
 *
 * Pure. It is in force from the epoch on that begins with the change.
 */
#ifndef APM2_AUTHORITY_PARAMETER_H
#define APM2_AUTHORITY_PARAMETER_H

#include "services/consensus/authority/governance/validator.h"

/* Would the event be applied, in a config block of this time? MUST: it is a ParameterChanged. */
enum outcome parameter_judge(const struct authority *authority,
                             const struct validator_change *change);

/* Changes nothing unless it is APPLIED. */
enum outcome parameter_change(const struct act *act);

/* A recovery names the rules of its epoch. */
void parameter_set_rules(struct authority *authority, uint64_t rules);

#endif
