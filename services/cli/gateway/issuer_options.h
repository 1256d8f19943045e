/*
 * issuer_options - turns --issuer and its companions into a caller's rule for OIDC tokens.
 *
 * Discovery happens only here, in front of the operator. The gateway later contacts nothing but the
 * address that this has stored.
 */
#ifndef APM2_CLI_ISSUER_OPTIONS_H
#define APM2_CLI_ISSUER_OPTIONS_H

#include "common/platform/keys/caller_file.h"
#include "services/cli/line/say.h"

/* Without --issuer, the rule is empty. */
[[nodiscard]] enum apm_err issuer_options_read(const struct invocation *invocation,
                                               struct oidc_rule *ret_rule,
                                               struct command_error *ret_error);

/* Puts --login-max into the file, if it is given. */
[[nodiscard]] enum apm_err login_max_read(const struct invocation *invocation,
                                          struct caller_file *file,
                                          struct command_error *ret_error);

#endif
