/*
 * genesis_plan - puts a genesis document together from files and writes it.
 */
#ifndef APM2_CLI_GENESIS_PLAN_H
#define APM2_CLI_GENESIS_PLAN_H

#include "common/platform/keys/genesis.h"
#include "services/cli/ops/base/target.h"

/* What --parameter sets. */
struct genesis_choices {
    struct genesis_parameters parameters;
    uint64_t rules_version;
};

struct genesis_files {
    const char *name;
    const char *cards[VALIDATORS_MAX];
    uint32_t n_cards;
    const char *t0_keys[GENESIS_T0_MAX]; /* PEM files, or public keys in hex */
    uint32_t n_t0;
    uint32_t threshold;
    const char
        *actor_key; /* PEM file or public key of kernel's root; "t0" or nullptr: it is joint */
    const char *output;
    const struct genesis_choices *parameters; /* nullptr: the defaults */
};

/* The defaults, and what each NAME=VALUE says instead. */
[[nodiscard]] enum apm_err genesis_parameters_read(struct word_list assignments,
                                                   struct genesis_choices *ret_parameters,
                                                   struct command_error *ret_error);

/* The first assignment that has another value in `genesis`, or nullptr. `wanted` is the result of
 * genesis_parameters_read. */
const char *genesis_parameters_differ(struct word_list assignments, struct genesis_choices wanted,
                                      const struct genesis *genesis);

/* Creates, signs with every T0 key whose PEM file is here, and writes. Refuses to replace a file.
 */
[[nodiscard]] enum apm_err genesis_from_files(const struct genesis_files *files,
                                              struct command_error *ret_error);

/* REJECTED unless the file has exactly the card of each of these files. */
[[nodiscard]] enum apm_err genesis_check_cards(struct word_list paths,
                                               const struct genesis *genesis,
                                               struct command_error *ret_error);

#endif
