/*
 * sync_status - how far a node's anti-entropy is, with what its consensus adds to that.
 */
#ifndef APM2_CLI_SYNC_STATUS_H
#define APM2_CLI_SYNC_STATUS_H

#include <jansson.h>

#include "common/pure/health/port_cause.h"
#include "services/cli/ops/base/target.h"

[[nodiscard]] enum apm_err sync_status(const struct target *target, json_t **ret_body,
                                       struct command_error *ret_error);

enum port_cause sync_port_cause(const char *word);

#endif
