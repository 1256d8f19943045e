/*
 * observe_state - all merged values that a request selects.
 */
#ifndef APM2_CLI_OBSERVE_STATE_H
#define APM2_CLI_OBSERVE_STATE_H

#include "services/cli/ops/observe/observer.h"

struct observe_state {
    json_t *values;
    struct hash digest;
    uint64_t n_records, n_held, n_nodes;
};

/* The digest is only that of a read without a session. Release the values also after an error. */
[[nodiscard]] enum apm_err observe_state_read(struct observer *observer,
                                              struct observe_state *state);

#endif
