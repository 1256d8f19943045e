/*
 * new_root - T0 gives a namespace's root to another key: what the root is now, and the submission.
 *
 * Everything here goes through a node's local socket, so it needs no actor's key.
 */
#ifndef APM2_CLI_NEW_ROOT_H
#define APM2_CLI_NEW_ROOT_H

#include "common/platform/governance/proposal.h"
#include "services/cli/ops/base/target.h"

struct root_summary {
    char id[ID_BYTES_MAX + 1];
    struct key owner;
    uint64_t n_delegations, n_leases; /* everything below it included */
};

/* Asks a node for the rules in force, and passes them to require_served_rules. */
[[nodiscard]] enum apm_err new_root_check_rules(const struct target *target,
                                                struct command_error *ret_error);

/* As --grantee has it: a key, or "t0". */
[[nodiscard]] enum apm_err new_root_read_grantee(const struct target *target, const char *text,
                                                 struct key *ret_key,
                                                 struct command_error *ret_error);

/* The root with this id. Without an id, the namespace must have only one. */
[[nodiscard]] enum apm_err new_root_find(const struct target *target, const char *space,
                                         const char *id, struct root_summary *ret_root,
                                         struct command_error *ret_error);

/* Has a validator submit the approved proposal. */
[[nodiscard]] enum apm_err new_root_submit(const struct target *target,
                                           const struct proposal *proposal,
                                           struct command_error *ret_error);

/* Once the proposal is over. REJECTED unless its key holds the root. */
[[nodiscard]] enum apm_err new_root_check_owner(const struct target *target,
                                                const struct proposal *proposal,
                                                struct command_error *ret_error);

#endif
