/*
 * login_exchange - trades a token for a login, or for its extension, at one of several gateways.
 *
 * Both are repeated after a passing fault of the issuer or a gateway, until the timeout.
 */
#ifndef APM2_CLI_LOGIN_EXCHANGE_H
#define APM2_CLI_LOGIN_EXCHANGE_H

#include <jansson.h>

#include "services/cli/ops/cluster/known_members.h"
#include "services/cli/ops/login/login_folder.h"

struct login_wish {
    const struct target *target;
    const char *token_file; /* as in struct id_token_need */
    char *const *program;   /* that the login wraps, from the command line; nullptr: none */
    json_t *urls;           /* of the gateways, without a final slash; at least one */
    const char *audience;   /* of a token that is minted on request */
    const char *caller;     /* nullptr: the gateway chooses */
    char *token;            /* nullptr: it has yet to be found */
    char *authority;        /* PEM text; nullptr: the system's */
    char *genesis; /* the text of the named cluster's file; nullptr: the gateway's is taken */
    struct known_members *known; /* likewise */
    uint64_t ttl_ms;             /* 0: as long as the gateway allows */
    uint64_t timeout_ms;

    /* Set by login_exchange. */
    bool has_life_max;       /* the caller has a --login-max */
    uint64_t planned_end_ms; /* in Unix time, with all extensions */
};

/* Finds a token, and fills the folder. The result is the answer of POST /v1/login, with
 * "public_key". If it is to be extended, it also has "life_ms", and "final_ms" as the Unix time at
 * which that is over. */
[[nodiscard]] enum apm_err login_exchange(struct login_wish *wish,
                                          const struct login_folder *folder, json_t **ret_login,
                                          struct command_error *ret_error);

/* Extends that login once, with a fresh token if one can be had. */
[[nodiscard]] enum apm_err login_exchange_extend(struct login_wish *wish, const json_t *login,
                                                 uint64_t *ret_expires_ms,
                                                 struct command_error *ret_error);

#endif
