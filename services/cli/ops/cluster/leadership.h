/*
 * leadership - has the leader hand off, and waits until another one leads.
 */
#ifndef APM2_CLI_LEADERSHIP_H
#define APM2_CLI_LEADERSHIP_H

#include <jansson.h>

#include "services/cli/ops/base/target.h"

/* `to` is nullptr for anyone. `ret_status` is the node's status under the new leader. */
[[nodiscard]] enum apm_err leadership_transfer(const struct target *target, const char *to,
                                               json_t **ret_status,
                                               struct command_error *ret_error);

#endif
