/*
 * observed_state - what the observations that a node has add up to (common/pure/fold).
 *
 * Only for a service of version 0.2 or older, which has no stored state.
 *
 * Reads them all once, and keeps in memory only those that count: at most twice as many as the
 * state has. For conflicts it keeps all that can have one.
 */
#ifndef APM2_CLI_OBSERVED_STATE_H
#define APM2_CLI_OBSERVED_STATE_H

#include "common/pure/fold/fold.h"
#include "services/cli/cluster/observation.h"

/* What is read of the records: the versions that count, or all claims. */
enum observed_reading { OBSERVED_STATE, OBSERVED_CLAIMS };

struct observed_state {
    enum observed_reading reading;
    struct fold_version *versions; /* settled; claims: sorted */
    uint32_t n, capacity;
    uint64_t n_records; /* that were read */
    uint64_t n_held;    /* of these, left out: see `held` of apm2 observe list */
};

/* `list` says which; its cursor moves on. Release the state also after an error. */
WARN_UNUSED enum apm_err observed_state_read(const struct invocation *invocation,
                                             struct wire_observe_list *list,
                                             enum observed_reading reading,
                                             struct observed_state *ret_state,
                                             struct command_error *ret_error);
void observed_state_release(struct observed_state *state);

/* One object for each that the state has: {"namespace", "kind", "id", "rule", "value", "author",
 * "time_ms", "defects"}. A new reference. */
json_t *observed_state_json(const struct observed_state *state);

/* Of claims: {"namespace", "kind", "id", "rule", "sides": [{"author", "time_ms", "value", "won"}]}
 * for each object that has lost a value since since_ms. The sides are those values and the one that
 * the state has, oldest first. A new reference. */
json_t *observed_conflicts_json(const struct observed_state *state, uint64_t since_ms);

#endif
