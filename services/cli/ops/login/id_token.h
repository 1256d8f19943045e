/*
 * id_token - finds the OIDC token that a job's platform provides.
 */
#ifndef APM2_CLI_ID_TOKEN_H
#define APM2_CLI_ID_TOKEN_H

#include "services/cli/ops/base/error.h"

#define ID_TOKEN_VARIABLE "APM2_ID_TOKEN"

/* `given`, or else APM2_CALLER. nullptr: there is neither. USAGE: no caller can have that name. */
[[nodiscard]] enum apm_err id_token_caller(const char *given, const char **ret_name,
                                           struct command_error *ret_error);

struct id_token_need {
    const char *file;     /* "-" is standard input; nullptr: it is looked for */
    const char *audience; /* for a platform that mints tokens on request; nullptr: none is asked */
    uint64_t timeout_ms;
};

/* Makes one attempt. Free the result with free(). No error message contains a token. With
 * `*ret_is_passing`, another attempt may succeed. */
[[nodiscard]] enum apm_err id_token_find(const struct id_token_need *need, char **ret_token,
                                         bool *ret_is_passing, struct command_error *ret_error);
/* False for standard input and pipes, which give their token only once. */
bool id_token_can_be_found_again(const char *path);

#endif
