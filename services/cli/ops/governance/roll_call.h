/*
 * roll_call - who takes part in a recovery, and whether they and the others allow it.
 */
#ifndef APM2_CLI_ROLL_CALL_H
#define APM2_CLI_ROLL_CALL_H

#include "services/cli/ops/governance/recovery.h"
#include "services/cli/ops/governance/survey.h"

/* The validators so far, as the node with the highest block knows them. */
struct roll {
    struct survey *survey;
    struct t0_set t0;
    uint32_t n;
    struct roll_row {
        struct card card;
        bool is_active;
    } rows[VALIDATORS_MAX];
};

[[nodiscard]] enum apm_err roll_begin(const struct target *target, struct roll **ret_roll,
                                      struct command_error *ret_error);
void roll_end(struct roll **roll);

/* Fills in the plan's validators, its epoch and who is left out. They are those of the card files;
 * otherwise the validators that still run, or the nodes that have taken their names on this host.
 */
[[nodiscard]] enum apm_err roll_call(const struct target *target, const struct roll *roll,
                                     struct word_list cards, struct recovery_plan *plan,
                                     struct command_error *ret_error);

/* ---- roll_check.c ---- */

/* REJECTED: the plan leaves out validators that work with a quorum, or that have more blocks. */
[[nodiscard]] enum apm_err roll_check_others(const struct target *target, const struct roll *roll,
                                             const struct recovery_plan *plan,
                                             struct command_error *ret_error);

/* REJECTED: a validator of the plan has gone past it. UNHEALTHY: too few of them are ready, which
 * may pass. */
[[nodiscard]] enum apm_err roll_check_members(const struct target *target, const struct roll *roll,
                                              const struct recovery_plan *plan,
                                              struct command_error *ret_error);

/* REJECTED: a node follows a recovery that the plan's author did not know of. */
[[nodiscard]] enum apm_err roll_check_recovery(const char *node, uint64_t recovered_epoch,
                                               const struct recovery_plan *plan,
                                               struct command_error *ret_error);

/* Does the plan name this key? */
bool roll_is_named(const struct recovery_plan *plan, const struct key *key);

#endif
