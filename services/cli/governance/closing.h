/*
 * closing - what has to be done before the move to RULES_CLOSED_READS.
 *
 * The move refuses reads that older rules allow. The nodes have noted which keys make such reads,
 * and each of those keys needs a grant. A voter with an empty prefix needs a narrower one. The
 * functions do nothing for a proposal of another change.
 */
#ifndef APM2_CLI_CLOSING_H
#define APM2_CLI_CLOSING_H

#include "common/platform/governance/proposal.h"
#include "services/cli/line/say.h"

/* Lists the keys on stderr, each with its command. With --json it prints nothing. */
void closing_print(const struct invocation *invocation, const struct proposal *proposal);
/* The same before a signature. If there are such keys, it asks a person at a terminal. */
[[nodiscard]] enum apm_err closing_review(const struct invocation *invocation,
                                          const struct proposal *proposal,
                                          struct command_error *ret_error);
/* Adds the member "before_the_move" to the proposal's JSON. */
void closing_add_json(const struct invocation *invocation, const struct proposal *proposal,
                      json_t *report);

/* USAGE for an assignment that would let keys read more than they were granted. */
[[nodiscard]] enum apm_err closing_refuse_opening(const char *assignment,
                                                  struct command_error *ret_error);

#endif
