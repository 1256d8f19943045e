/*
 * credential - a caller's new token, or its certificate, authority or issuer.
 */
#ifndef APM2_CLI_CREDENTIAL_H
#define APM2_CLI_CREDENTIAL_H

#include "common/platform/keys/caller_file.h"
#include "services/cli/ops/gateway/authority_file.h"
#include "services/cli/ops/gateway/issuer_rule.h"

/* If none of them is given, it is a token. */
struct credential_request {
    const char *certificate; /* a file */
    struct authority_request authority;
    struct issuer_request oidc;
};

/* Puts it into `file`. `ret_token` is "" with a certificate. */
[[nodiscard]] enum apm_err credential_new(const struct credential_request *request,
                                          struct caller_file *file,
                                          char ret_token[CALLER_TOKEN_BYTES],
                                          struct command_error *ret_error);

/* Never with a token's hash. A new reference. */
json_t *credential_describe(const struct caller_file *file);

/* USAGE: the file's rule admits strangers, or has a claim that is mistyped. */
[[nodiscard]] enum apm_err credential_check_rule(const struct caller_file *file, bool is_voter,
                                                 struct command_error *ret_error);

/* The SHA-256 of one of the file's authorities. */
struct hash credential_authority_hash(const struct caller_file *file, uint32_t i);

#endif
