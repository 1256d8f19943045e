/*
 * past_changes - the approved changes that have taken effect in a namespace, from its ledger.
 *
 * The board knows only recent proposals, and none that has travelled only as a file. The ledger has
 * every change with its signers, until it is pruned. Any key that may read the namespace can ask.
 */
#ifndef APM2_CLI_PAST_CHANGES_H
#define APM2_CLI_PAST_CHANGES_H

#include <jansson.h>
#include "common/platform/governance/proposal.h"
#include "services/cli/ops/base/target.h"

/* Appends {"id", "namespace", "seq", "time_ms", "type", "change", "bundle", "party"} for each
 * change in the target's namespace, oldest first. It warns if older records are pruned. */
[[nodiscard]] enum apm_err past_changes_read(const struct target *target, json_t *changes,
                                             struct command_error *ret_error);

/* The change whose id begins with these digits, as a new reference. Without a namespace it searches
 * all namespaces that can be listed. nullptr: there is not exactly one, or the search has failed.
 */
json_t *past_changes_find(const struct target *target, const char *id);

/* For a proposal that was refused with this error. An outcome cannot tell a repeat from a conflict
 * with another change, but the ledger can. Rewords the error for a repeat, and returns its err. */
enum apm_err past_changes_explain(const struct target *target, const struct proposal *proposal,
                                  struct command_error *error);

#endif
