/*
 * credential - a caller's new token, or what --certificate or --authority names.
 */
#ifndef APM2_CLI_CREDENTIAL_H
#define APM2_CLI_CREDENTIAL_H

#include "common/platform/keys/caller_file.h"
#include "services/cli/line/say.h"

/* Puts it into `file`. `ret_token` is "" with a certificate. */
[[nodiscard]] enum apm_err credential_new(const struct invocation *invocation,
                                          struct caller_file *file,
                                          char ret_token[CALLER_TOKEN_BYTES],
                                          struct command_error *ret_error);

/* Never with a token's hash. A new reference. */
json_t *credential_describe(const struct caller_file *file);

/* USAGE: the file's rule admits strangers, or has a claim that is mistyped. */
[[nodiscard]] enum apm_err credential_check_rule(const struct caller_file *file, bool is_voter,
                                                 struct command_error *ret_error);

/* Prints the caller with its new token. */
void credential_report(const struct invocation *invocation, const struct caller_file *file,
                       const char *token);

#endif
