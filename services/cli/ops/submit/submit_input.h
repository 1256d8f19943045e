/*
 * submit_input - events read, checked and put together as batches.
 */
#ifndef APM2_CLI_SUBMIT_INPUT_H
#define APM2_CLI_SUBMIT_INPUT_H

#include "services/cli/ops/submit/submitter.h"

struct submit_input {
    const char *path;
    struct apm2_cluster *chain;
    uint32_t per_bundle;
    /* Only for steps, whose definitions are read from the cluster. */
    const struct target *target;
};

/* Reads FILE or "-" to its end. json_split.h says which layouts it takes. Every event is checked;
 * the error names the first bad one and how many more there are. `per_bundle` events
 * of one namespace, in order, make a batch. */
[[nodiscard]] enum apm_err submit_input_read(const struct submit_input *input,
                                             struct batches *ret_batches,
                                             struct command_error *ret_error);

#endif
