/*
 * rewind - proposes that block time goes back to the validators' clocks (CLOCK 6).
 *
 * It first says what that will do, and lists what it leaves as it is: capabilities and approvals,
 * whose ends only their givers can judge.
 */
#ifndef APM2_CLI_REWIND_H
#define APM2_CLI_REWIND_H

#include "services/cli/line/say.h"

/* Returns the exit code. */
int rewind_propose(const struct invocation *invocation);

#endif
