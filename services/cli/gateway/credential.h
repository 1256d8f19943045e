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

/* As rule_risks_of. `is_voter` is for a voter whose file does not say so. */
json_t *credential_risks(const struct caller_file *file, bool is_voter);

/* Prints the caller with its new token, and warns of the risks of its rule. */
void credential_report(const struct invocation *invocation, const struct caller_file *file,
                       const char *token);

#endif
