/*
 * survivors - what is left of a cluster after a disaster, and how it goes on.
 *
 * survivors_plan makes a recovery. Then either T0 signs it as a file, and survivors_recover brings
 * it to the nodes, or survivors_recover_at_once does both.
 */
#ifndef APM2_CLI_SURVIVORS_H
#define APM2_CLI_SURVIVORS_H

#include "services/cli/ops/governance/recovery.h"

constexpr uint64_t RECOVERY_TTL_MS = 86400000; /* the usual one */
#define PREPARED_FILE "recovery.json"

struct recovery_request {
    const char *reason; /* nullptr: the usual one */
    uint64_t ttl_ms;
    struct word_list cards; /* the files of those that go on; none: see roll_call */
    bool is_signed_later;   /* so the nodes are not paused, and the block is final */
};

/* The validators of roll_call go on, from the highest block that a node of this host has committed.
 * REJECTED: the plan would throw out validators that work, or lose blocks that one still has.
 * The caller frees the plan. */
[[nodiscard]] enum apm_err survivors_plan(const struct target *target,
                                          const struct recovery_request *request,
                                          struct recovery_plan **ret_plan,
                                          struct command_error *ret_error);

/* Pauses the nodes of this host for a while, because the cluster may still be committing. Moves the
 * plan to the block at which they stop, signs it, and goes on as survivors_recover. */
[[nodiscard]] enum apm_err survivors_recover_at_once(const struct target *target,
                                                     struct recovery_plan *plan,
                                                     struct word_list key_files,
                                                     struct command_error *ret_error);

/* APM_OK if there is a quorum. Otherwise no change can be decided, and UNHEALTHY says what to do.
 * The recovery that has to come first is then written to PREPARED_FILE without signatures, and
 * returned in `ret_prepared`, unless that file exists. */
[[nodiscard]] enum apm_err survivors_need_quorum(const struct target *target,
                                                 struct recovery_plan **ret_prepared,
                                                 struct command_error *ret_error);

/* ---- survivors_submit.c ---- */

/* Brings a plan with enough signatures to them, and waits until they have committed a block.
 * REJECTED: as for survivors_plan, or it has expired, or another recovery came first. */
[[nodiscard]] enum apm_err survivors_recover(const struct target *target,
                                             const struct recovery_plan *plan,
                                             struct command_error *ret_error);

#endif
