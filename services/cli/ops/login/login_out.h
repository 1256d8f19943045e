/*
 * login_out - ends a login before it expires.
 */
#ifndef APM2_CLI_LOGIN_OUT_H
#define APM2_CLI_LOGIN_OUT_H

#include "services/cli/ops/login/login_folder.h"

struct login_parts {
    const char *space;
    struct key key;
    size_t n; /* one for each prefix */
};

/* Revokes each part with the key in the folder. The error is that of the first part that fails. */
enum apm_err login_out(const struct login_folder *folder, const struct login_parts *parts,
                       struct command_error *ret_error);

#endif
