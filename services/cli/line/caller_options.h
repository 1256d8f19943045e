/*
 * caller_options - the options that several gateway commands share.
 */
#ifndef APM2_CLI_CALLER_OPTIONS_H
#define APM2_CLI_CALLER_OPTIONS_H

#include "services/cli/line/option_values.h"
#include "services/cli/ops/gateway/caller_folder.h"
#include "services/cli/ops/gateway/credential.h"

/* It finds the folder as caller_folder_find() does, with --callers. */
[[nodiscard]] enum apm_err caller_options_folder(const struct invocation *invocation,
                                                 struct caller_folder *ret_folder,
                                                 struct command_error *ret_error);

/* The result borrows `room`. */
struct credential_request caller_options_credential(const struct invocation *invocation,
                                                    struct option_values *room);

/* Puts --login-max into the file, if it is given. */
[[nodiscard]] enum apm_err login_max_read(const struct invocation *invocation,
                                          struct caller_file *file,
                                          struct command_error *ret_error);

#endif
