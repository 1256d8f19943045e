/*
 * recovery - T0's decision who goes on, and from where, after a disaster (EPOCH 7).
 *
 * It travels as a JSON file and is signed with the same commands as a proposal. But it is none: no
 * block can be made that could hold an event. Its signatures become an epoch proof, which every
 * node and every verifier checks by itself.
 */
#ifndef APM2_CLI_RECOVERY_H
#define APM2_CLI_RECOVERY_H

#include "common/platform/keys/card.h"
#include "common/pure/cert/epoch_proof.h"
#include "services/cli/line/say.h"

/* For those who sign. It is the author's word: the signatures do not cover it. */
struct recovery_summary {
    uint64_t after_epoch; /* of the last recovery that the author knew; 0: none */
    uint64_t block_ms;
    uint64_t leases, capabilities, namespaces;
    char left_out[1024]; /* "n3, n4" */
};

/* One that 0.1 wrote has no expiry and no summary, and of its cards only the ids. */
struct recovery_plan {
    struct hash chain;
    struct t0_set t0;
    struct epoch_proof proof;          /* a RECOVERY */
    struct card cards[VALIDATORS_MAX]; /* in the order of the proof */
    struct recovery_summary summary;
};

/* ---- recovery_file.c ---- */

/* Is the file one? Whatever is wrong with it, or that it is a proposal, says who reads it. */
bool recovery_is_file(const char *path);

[[nodiscard]] enum apm_err recovery_read(const char *path, struct recovery_plan **ret_plan,
                                         struct error_detail *ret_detail);
/* Replaces the file. */
[[nodiscard]] enum apm_err recovery_write(const struct recovery_plan *plan, const char *path,
                                          struct error_detail *ret_detail);
/* A new reference. */
json_t *recovery_json(const struct recovery_plan *plan);

/* ---- recovery.c ---- */

/* USAGE: keys are named without --approve-with. Call it before a long wait. */
[[nodiscard]] enum apm_err recovery_check_args(const struct invocation *invocation,
                                               struct command_error *ret_error);
/* How many key files the line names. */
uint32_t recovery_keys_given(const struct invocation *invocation);
/* With the keys of --approve-with and those that follow it. */
[[nodiscard]] enum apm_err recovery_approve_with(const struct invocation *invocation,
                                                 struct recovery_plan *plan,
                                                 struct command_error *ret_error);

/* What it says, and what will be lost. */
void recovery_describe(const struct recovery_plan *plan);
/* The same, who has signed, and what to type next. `file`: where it stands. */
void recovery_report(const struct invocation *invocation, const struct recovery_plan *plan,
                     const char *file);

/* What `apm2 governance show|sign` do with such a file. Each returns the exit code. */
int recovery_show_file(const struct invocation *invocation, const char *path);
int recovery_sign_file(const struct invocation *invocation, const char *path);

#endif
