/*
 * token_trial - judges an OIDC token as a gateway with this folder of callers would.
 */
#ifndef APM2_CLI_TOKEN_TRIAL_H
#define APM2_CLI_TOKEN_TRIAL_H

#include "services/cli/ops/base/error.h"
#include "services/cli/ops/gateway/caller_folder.h"

/* `named` is the caller that is wanted, or nullptr. A token that is refused is an error, and has a
 * report too. The report is a new reference, or stays nullptr. */
[[nodiscard]] enum apm_err token_trial(const struct caller_folder *folder, const char *token,
                                       const char *named, json_t **ret_report,
                                       struct command_error *ret_error);

#endif
