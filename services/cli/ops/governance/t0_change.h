/*
 * t0_change - proposes other T0 keys, or another threshold.
 */
#ifndef APM2_CLI_T0_CHANGE_H
#define APM2_CLI_T0_CHANGE_H

#include "services/cli/ops/governance/decide.h"

struct t0_request {
    struct word_list keys; /* all of them from now on, as actor_key_read takes them */
    uint64_t threshold;    /* at most their number; 0: a majority */
    bool may_be_plain;     /* even if a key that they replace is encrypted */
};

/* Goes on as decide_propose. The new keys have to approve, too. */
[[nodiscard]] enum apm_err t0_change_propose(const struct target *target,
                                             const struct decide_terms *terms,
                                             const struct t0_request *request,
                                             struct command_error *ret_error);

#endif
