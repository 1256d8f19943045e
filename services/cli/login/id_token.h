/*
 * id_token - finds the OIDC token that a job's platform provides.
 */
#ifndef APM2_CLI_ID_TOKEN_H
#define APM2_CLI_ID_TOKEN_H

#include "services/cli/line/say.h"

#define ID_TOKEN_VARIABLE "APM2_ID_TOKEN"

/* `audience` is for a platform that mints tokens on request. Free the result with free(). No error
 * message contains a token. */
WARN_UNUSED enum apm_err id_token_find(const struct invocation *invocation, const char *audience,
                                       char **ret_token, struct command_error *ret_error);

#endif
