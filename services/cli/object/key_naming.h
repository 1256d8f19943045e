/*
 * key_naming - gives keys the names that a command line has for them.
 */
#ifndef APM2_KEY_NAMING_H
#define APM2_KEY_NAMING_H

#include "services/cli/line/say.h"
#include "services/cli/object/object_write.h"
#include "services/cli/submit/ttl_limit.h"

/* An empty name removes the key's name. */
[[nodiscard]] enum apm_err key_naming_give(struct object_writer *writer, const struct key *key,
                                           struct span name, struct command_error *ret_error);

/* For each --approver and --requester: its NAME=, or for a nameless key the name of its file. The
 * command's main work is done by then, so a failure is only a warning. */
void key_naming_of_options(struct object_writer *writer);

/* Submits the command line's grant, and then gives --name to --grantee. Returns the exit code. */
int key_naming_grant(const struct invocation *invocation, ttl_limit_check *check);

#endif
