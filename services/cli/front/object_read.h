/*
 * object_read - the confirmed read of `object get` and `object list`.
 */
#ifndef APM2_CLI_OBJECT_READ_H
#define APM2_CLI_OBJECT_READ_H

#include "services/cli/line/say.h"
#include "services/libapm2/apm2_command.h"

/* Prints the result of a call of apm2_call_list that has succeeded, or fills in the error. */
typedef void object_printer(const struct invocation *invocation, const struct apm2_call *call,
                            struct command_error *ret_error);

/* Fills in the selection's size, namespace and timeout. Returns the exit code. */
int object_read(const struct invocation *invocation, struct apm2_selection selection,
                object_printer *print);

#endif
