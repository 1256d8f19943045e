/*
 * observed_state - reads the records of a service of version 0.2 or older, which stores no values,
 * into a merge in memory.
 */
#ifndef APM2_OBSERVED_STATE_H
#define APM2_OBSERVED_STATE_H

#include "common/platform/observe/record_merge.h"
#include "services/cli/ops/cluster/observation.h"

struct observed_state {
    struct record_merge *merge; /* the caller's */
    uint64_t n_records;         /* that were read */
    uint64_t n_held;            /* of these, left out: see `held` of apm2 observe list */
};

/* `list` selects the records, and its cursor moves on. */
[[nodiscard]] enum apm_err observed_state_read(const struct target *target,
                                               struct wire_observe_list *list,
                                               struct observed_state *state,
                                               struct command_error *ret_error);

#endif
