/*
 * policy_voters - the voters of a policy, as the cluster's answers list them.
 */
#ifndef APM2_CLI_POLICY_VOTERS_H
#define APM2_CLI_POLICY_VOTERS_H

#include "common/platform/json/json_field.h"

/* How many groups these voters belong to. Without groups, each voter counts. */
size_t policy_count_groups(const json_t *voters);

/* The key that votes for this voter now, in hex. */
const char *policy_current_key(const json_t *voter);

#endif
