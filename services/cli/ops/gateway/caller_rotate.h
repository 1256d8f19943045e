/*
 * caller_rotate - gives a caller a new credential.
 */
#ifndef APM2_CLI_CALLER_ROTATE_H
#define APM2_CLI_CALLER_ROTATE_H

#include "services/cli/ops/gateway/caller_folder.h"
#include "services/cli/ops/gateway/credential.h"

struct caller_rotation {
    const struct credential_request *credential;
    uint64_t overlap_ms; /* for so long the old credential still works */
};

/* `file` is that of a caller in force. */
[[nodiscard]] enum apm_err caller_rotate(const struct caller_folder *folder,
                                         struct caller_rotation rotation, struct caller_file *file,
                                         char ret_token[CALLER_TOKEN_BYTES],
                                         struct command_error *ret_error);

#endif
