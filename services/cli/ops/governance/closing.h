/*
 * closing - what has to be done before the move to RULES_CLOSED_READS.
 *
 * The move refuses reads that older rules allow. The nodes have noted which keys make such reads,
 * and each of those keys needs a grant. A voter with an empty prefix needs a narrower one.
 */
#ifndef APM2_CLI_CLOSING_H
#define APM2_CLI_CLOSING_H

#include <jansson.h>

#include "services/cli/ops/base/target.h"

/* A new reference to {"readers", "voters", "nodes_not_heard"}. nullptr: the move to these rules
 * does not close reads. */
json_t *closing_survey(const struct target *target, uint64_t next_rules);

#endif
