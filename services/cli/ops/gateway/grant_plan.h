/*
 * grant_plan - the prefixes and rights that `gateway add` asks for. It does no I/O.
 */
#ifndef APM2_CLI_GRANT_PLAN_H
#define APM2_CLI_GRANT_PLAN_H

#include <jansson.h>

#include "common/platform/keys/caller_grants.h"

/* The gateway needs it for logins. It is not among the rights in the file, which logins get. */
#define GRANT_LOGIN_RIGHT "capability/delegate"

struct grant_plan {
    struct caller_grants grants; /* without their capabilities */
    /* Rights that were not given for this prefix alone. It gets them if the grantor has them. */
    char optional[CALLER_GRANTS_MAX][RIGHTS_BYTES_MAX];
    char left_out[CALLER_GRANTS_MAX][RIGHTS_BYTES_MAX];
};

/* Adds a right, unless it is listed already. False: it does not fit. */
bool grant_rights_append(char rights[RIGHTS_BYTES_MAX], struct span right);

/* Moves to `left_out` the optional rights that the grantor cannot give, and shrinks those with a
 * star to what it can. `held` is an array of the capabilities that it may grant from, as
 * `capability list` shows them. If a prefix would be left without a right, or a right without a
 * prefix, nothing changes, and the validators refuse it. */
void grant_plan_narrow(struct grant_plan *plan, const json_t *held);

#endif
