/*
 * object_write - what the commands that change objects share: their options, and
 * what they say of the result.
 */
#ifndef APM2_CLI_OBJECT_WRITE_H
#define APM2_CLI_OBJECT_WRITE_H

#include "services/cli/line/say.h"
#include "services/cli/ops/object/object_change.h"

[[nodiscard]] enum apm_err write_terms_read(const struct invocation *invocation,
                                            struct write_terms *ret_terms,
                                            struct command_error *ret_error);

/* Says the error, unless it is a conflict for which --conflict-exit-code was given. Returns the
 * exit code. */
int object_write_end(const struct invocation *invocation, struct command_error *error);

/* Whole commands, which print the revision and return the exit code. */
int object_write_transaction(const struct invocation *invocation,
                             const struct apm2_transaction *transaction, struct write_terms *terms);
int object_write_one(const struct invocation *invocation, struct apm2_change change);
int object_write_step(const struct invocation *invocation, struct apm2_step step);

/* Says on stderr that the argument is taken as one object's name, if it looks like a prefix. */
void note_name_like_prefix(const struct invocation *invocation);

#endif
