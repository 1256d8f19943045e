/*
 * capability_row - reads one capability, as `capability list --json` shows it.
 */
#ifndef APM2_CLI_CAPABILITY_ROW_H
#define APM2_CLI_CAPABILITY_ROW_H

#include <jansson.h>
#include "services/cli/ops/base/target.h"

/* A new reference. nullptr: the cluster has no such capability, or `error` is set. A `space` of
 * nullptr means the kernel. */
json_t *capability_row(const struct target *target, const char *space, const char *id,
                       struct command_error *error);

#endif
