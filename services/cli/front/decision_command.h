/*
 * decision_command - the options of all commands that propose or approve a change, and the
 * printing of what has become of it.
 */
#ifndef APM2_CLI_DECISION_COMMAND_H
#define APM2_CLI_DECISION_COMMAND_H

#include "services/cli/line/say.h"
#include "services/cli/ops/governance/decision.h"

struct decision_options {
    struct decide_terms terms; /* they print the decision, and point into this struct */
    const char *key_files[REPEATS_MAX + WORDS_MAX];
};

/* --approve-with takes one file, and a shell's pattern gives the others as further arguments. */
[[nodiscard]] enum apm_err decision_options_read(const struct invocation *invocation,
                                                 struct decision_options *ret_options,
                                                 struct command_error *ret_error);
/* The same for a command whose --ttl is not that of a proposal. */
[[nodiscard]] enum apm_err decision_options_read_keys(const struct invocation *invocation,
                                                      struct decision_options *ret_options,
                                                      struct command_error *ret_error);

#endif
