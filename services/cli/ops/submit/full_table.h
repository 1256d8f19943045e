/*
 * full_table - notes a quota that is higher than the cluster's own limit.
 *
 * `limits` is a node's answer to the question `parameters`; nullptr when no node gave one.
 */
#ifndef APM2_CLI_FULL_TABLE_H
#define APM2_CLI_FULL_TABLE_H

#include <jansson.h>
#include "services/cli/ops/base/target.h"

/* The limit with this name if the share is above it, else 0. */
uint64_t full_table_exceeded(const json_t *limits, const char *name, uint64_t share);
/* After a grant: tells of each share that is more than the whole table. */
void full_table_warn(const struct target *target, uint64_t leases_max, uint64_t actors_max);

#endif
