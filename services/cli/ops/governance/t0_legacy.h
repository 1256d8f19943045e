/*
 * t0_legacy - what the T0 keys have approved, and what stays valid after they are replaced.
 */
#ifndef APM2_CLI_T0_LEGACY_H
#define APM2_CLI_T0_LEGACY_H

#include "common/platform/governance/proposal.h"
#include "services/cli/ops/base/target.h"

/* Do T0's signatures on this proposal still count after a change of T0? */
bool t0_legacy_has(const struct proposal *proposal);

/* Before such a change, it warns of candidates and of open proposals. */
void t0_legacy_warn(const struct target *target);

#endif
