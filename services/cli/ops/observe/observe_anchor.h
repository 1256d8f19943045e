/*
 * observe_anchor - has the node call for an anchor, and waits for it.
 */
#ifndef APM2_CLI_OBSERVE_ANCHOR_H
#define APM2_CLI_OBSERVE_ANCHOR_H

#include <jansson.h>

#include "services/cli/ops/base/target.h"

/* A new object with its number as "anchor", and its record as "seq". nullptr: it has failed. */
json_t *observe_anchor(const struct target *target, struct command_error *error);

#endif
