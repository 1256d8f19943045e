/*
 * confirm - asks before what cannot be undone.
 */
#ifndef APM2_CLI_CONFIRM_H
#define APM2_CLI_CONFIRM_H

#include "services/cli/line/say.h"

/* APM_OK with --yes, or when somebody at a terminal answers "yes" to `what`; FAILED for
 * any other answer. USAGE, naming --yes, when there is nobody to ask. `what` is a sentence
 * without its full stop: "this destroys the cluster in /x". */
[[nodiscard]] enum apm_err confirm(const struct invocation *invocation, const char *what,
                                   struct command_error *ret_error);

/* Is somebody at a terminal who could be asked? */
bool confirm_has_person(const struct invocation *invocation);

#endif
