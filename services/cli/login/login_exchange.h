/*
 * login_exchange - trades a token for a login at one of several gateways.
 */
#ifndef APM2_CLI_LOGIN_EXCHANGE_H
#define APM2_CLI_LOGIN_EXCHANGE_H

#include <jansson.h>

#include "services/cli/cluster/known_members.h"
#include "services/cli/login/login_folder.h"

struct login_wish {
    json_t *urls; /* of the gateways, without a final slash; at least one */
    char *token;
    char *authority;             /* PEM text; NULL: the system's */
    char *genesis;               /* the text of --cluster's file; NULL: the gateway's is taken */
    struct known_members *known; /* likewise */
    uint64_t ttl_ms;             /* 0: as long as the gateway allows */
    uint64_t timeout_ms;
};

/* Fills the folder. The result is the answer of POST /v1/login, with "public_key". */
WARN_UNUSED enum apm_err login_exchange(const struct login_wish *wish,
                                        const struct login_folder *folder, json_t **ret_login,
                                        struct command_error *ret_error);

#endif
