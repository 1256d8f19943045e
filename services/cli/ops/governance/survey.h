/*
 * survey - what the nodes that can be reached say of themselves.
 */
#ifndef APM2_CLI_SURVEY_H
#define APM2_CLI_SURVEY_H

#include <jansson.h>

#include "services/cli/ops/cluster/cluster.h"

/* The node that has committed most. */
struct survey {
    struct cluster cluster;
    uint32_t best; /* cluster.n: nobody answers */
    json_t *status;
    uint64_t epoch; /* the latest of any */
};

/* Asks each; one that has just been started is waited for. UNREACHABLE: none answers. BUSY: one has
 * not read its blocks yet. */
[[nodiscard]] enum apm_err survey_begin(const struct target *target, struct survey **ret_survey,
                                        struct command_error *error);
void survey_end(struct survey *survey);

#endif
