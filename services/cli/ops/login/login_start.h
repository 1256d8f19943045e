/*
 * login_start - trades a job's OIDC token for a short capability on a fresh key.
 */
#ifndef APM2_CLI_LOGIN_START_H
#define APM2_CLI_LOGIN_START_H

#include "services/cli/ops/login/login_exchange.h"

struct login_request {
    struct word_list urls; /* each may be a list; none: those of APM2_GATEWAY */
    const char *authority; /* a file; nullptr: the system's */
    const char *audience;  /* nullptr: the first URL */
    const char *caller;    /* as for id_token_caller() */
    const char *token_file;
    uint64_t ttl_ms;
    char *const *program;
};

/* The result is that of login_exchange(), with "environment". After a failure it is nullptr, and
 * the folder is gone. Release the wish in any case. */
json_t *login_start(const struct target *target, const struct login_request *request,
                    struct login_wish *ret_wish, struct login_folder *ret_folder,
                    struct command_error *ret_error);
void login_wish_release(struct login_wish *wish);

#endif
