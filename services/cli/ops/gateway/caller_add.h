/*
 * caller_add - adds a caller with the prefixes and rights that the signer can give it.
 */
#ifndef APM2_CLI_CALLER_ADD_H
#define APM2_CLI_CALLER_ADD_H

#include "services/cli/ops/gateway/caller_folder.h"
#include "services/cli/ops/gateway/credential.h"
#include "services/cli/ops/gateway/grant_plan.h"

struct caller_add_request {
    struct grant_plan plan;
    bool has_prefix;    /* the plan's prefix was chosen, so a voter's stays as it is */
    const char *parent; /* the capability to delegate from; nullptr: it is a grant */
    json_t *terms;      /* what the payloads have in common: the expiry and the quotas */

    struct credential_request credential;
    const char *voter_file; /* that is to get a voter's public key; nullptr: it is no voter */
};

/* `file` has the caller's name, namespace and settings, and gets the rest. `ret_token` is as for
 * credential_new(). */
[[nodiscard]] enum apm_err caller_add(const struct caller_folder *folder,
                                      const struct caller_add_request *request,
                                      struct caller_file *file, char ret_token[CALLER_TOKEN_BYTES],
                                      struct command_error *ret_error);

/* Writes that file. It is a step of its own, so that the token is shown even if this fails. */
[[nodiscard]] enum apm_err caller_add_voter_file(const struct caller_folder *folder,
                                                 const char *name, const char *path,
                                                 struct command_error *ret_error);

#endif
