/*
 * wide_voter - finds voters whose own capability reads more than their policies.
 *
 * No I/O. Up to 0.5.0, `gateway add --voter` granted one without a prefix, which then has all names
 * of its parent. Capabilities are rows of the answer to the question `capabilities`.
 */
#ifndef APM2_CLI_WIDE_VOTER_H
#define APM2_CLI_WIDE_VOTER_H

#include <jansson.h>
#include "services/cli/ops/base/target.h"

/* Is the row such a capability? `rows` is the array of all rows of its namespace. A voter that no
 * policy lists looks like a viewer, and is not found. */
bool wide_voter_is(const json_t *rows, const json_t *row);

/* The command that leaves its key only what the policies grant. */
struct advice wide_voter_narrowing(const json_t *row, const char *space);

#endif
