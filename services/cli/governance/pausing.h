/*
 * pausing - stops the nodes of this host from proposing, so that a recovery can name the last block
 * (services/consensus/epochs/pause.c).
 */
#ifndef APM2_CLI_PAUSING_H
#define APM2_CLI_PAUSING_H

#include "services/cli/line/say.h"

/* `apm2 consensus pause` and `resume`. Returns the exit code. */
int pausing_run(const struct invocation *invocation, bool is_paused);

/* Pauses those that run for so long, without a file; 0 ends that. */
void pausing_hold(const struct target *target, uint64_t hold_ms);

#endif
