/*
 * submitting - brings a proposal that others have signed to the cluster.
 */
#ifndef APM2_CLI_SUBMITTING_H
#define APM2_CLI_SUBMITTING_H

#include "services/cli/ops/governance/decide.h"

/* Merges the signed copies of one proposal. On a node's host it goes on as decide_go_on. Elsewhere
 * they must have all approvals. */
[[nodiscard]] enum apm_err submitting_files(const struct target *target,
                                            const struct decide_terms *terms,
                                            struct word_list paths,
                                            struct command_error *ret_error);
/* One of the board, if whoever brought its last approval could not submit it. */
[[nodiscard]] enum apm_err submitting_known(const struct target *target,
                                            const struct decide_terms *terms, const char *id,
                                            struct command_error *ret_error);

#endif
