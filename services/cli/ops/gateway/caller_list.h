/*
 * caller_list - the callers of a folder, each with its state.
 */
#ifndef APM2_CLI_CALLER_LIST_H
#define APM2_CLI_CALLER_LIST_H

#include "services/cli/ops/gateway/caller_folder.h"

/* A new array of credential_describe() with "public_key" and "state", in the order of the names. */
[[nodiscard]] enum apm_err caller_list(const struct caller_folder *folder, json_t **ret_rows,
                                       struct command_error *ret_error);

#endif
