/*
 * object_list - reads one object, or those that a selection names.
 */
#ifndef APM2_CLI_OBJECT_LIST_H
#define APM2_CLI_OBJECT_LIST_H

#include "services/cli/ops/cluster/session.h"

/* Fills in the selection's size, namespace and timeout. *ret_call, which is nullptr before, then
 * has the objects, and the caller closes it. */
[[nodiscard]] enum apm_err object_list_read(const struct target *target,
                                            struct apm2_selection selection,
                                            struct apm2_call **ret_call,
                                            struct command_error *ret_error);

#endif
