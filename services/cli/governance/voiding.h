/*
 * voiding - `governance withdraw` with T0's authority: proposes that a signed proposal be void.
 */
#ifndef APM2_CLI_VOIDING_H
#define APM2_CLI_VOIDING_H

#include "services/cli/line/say.h"

/* The first argument is the proposal's id or file, or the file of a recovery. It also works on a
 * host without a node, from a file or a whole id. Returns the exit code. */
int voiding_propose(const struct invocation *invocation);

#endif
