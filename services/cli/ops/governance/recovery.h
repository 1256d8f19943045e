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
#include "services/cli/ops/base/target.h"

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

/* The caller frees the plan. */
[[nodiscard]] enum apm_err recovery_plan_read(const char *path, struct recovery_plan **ret_plan,
                                              struct command_error *ret_error);
/* Replaces the file. */
[[nodiscard]] enum apm_err recovery_plan_write(const struct recovery_plan *plan, const char *path,
                                               struct command_error *ret_error);
/* A new reference. */
json_t *recovery_plan_json(const struct recovery_plan *plan);

/* ---- recovery.c ---- */

/* DENIED: one of them is no T0 key. Signing twice changes nothing. */
[[nodiscard]] enum apm_err recovery_sign_with(struct recovery_plan *plan,
                                              struct word_list key_files,
                                              struct command_error *ret_error);
/* Adds a signature to the file. REJECTED: it has expired. */
[[nodiscard]] enum apm_err recovery_sign_file(const char *path, const char *key_file,
                                              struct recovery_plan **ret_plan,
                                              struct command_error *ret_error);

#endif
