/*
 * census - whether the cluster keeps its quorum if one node stops.
 */
#ifndef APM2_CLI_CENSUS_H
#define APM2_CLI_CENSUS_H

#include <jansson.h>

#include "services/cli/ops/base/target.h"

struct census {
    char node[ID_BYTES_MAX + 1];
    uint32_t quorum, n_others; /* validators that are needed, and others that work */
    bool is_validator, is_quorum_met, can_stop;
    json_t *missing; /* the ids of the others that do not work */
    json_t *rows;    /* of the validators, at the last look */
};

/* For the node that answers. It looks twice, some seconds apart. */
[[nodiscard]] enum apm_err census_take(const struct target *target, struct census *ret_census,
                                       struct command_error *ret_error);
void census_free(struct census *census);

#endif
