/*
 * caller_rotate - gives a caller a new credential.
 */
#ifndef APM2_CLI_CALLER_ROTATE_H
#define APM2_CLI_CALLER_ROTATE_H

#include "services/cli/ops/gateway/caller_folder.h"
#include "services/cli/ops/gateway/credential.h"

/* `file` is that of a caller in force. Its old credential works for another `overlap_ms`. */
[[nodiscard]] enum apm_err caller_rotate(const struct caller_folder *folder,
                                         const struct credential_request *request,
                                         uint64_t overlap_ms, struct caller_file *file,
                                         char ret_token[CALLER_TOKEN_BYTES],
                                         struct command_error *ret_error);

#endif
