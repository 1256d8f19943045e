/*
 * pausing - stops the nodes of this host from proposing, so that a recovery can name the last block
 * (services/consensus/epochs/pause.c).
 */
#ifndef APM2_CLI_PAUSING_H
#define APM2_CLI_PAUSING_H

#include <jansson.h>

#include "services/cli/ops/base/target.h"

/* For the target's node, or else all of this host. It lasts across restarts. Appends the name of
 * each node that is done to the array, also if a later one fails. */
[[nodiscard]] enum apm_err pausing_set(const struct target *target, bool is_paused, json_t *done,
                                       struct command_error *ret_error);

/* Pauses those that run for so long, without a file; 0 ends that. */
void pausing_hold(const struct target *target, uint64_t hold_ms);

#endif
