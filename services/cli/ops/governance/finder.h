/*
 * finder - learns the validators from a node that the user names, asks them whether they are still
 * current, and keeps them in validators.json.
 */
#ifndef APM2_CLI_FINDER_H
#define APM2_CLI_FINDER_H

#include "common/platform/keys/succession.h"
#include "services/cli/ops/cluster/known_members.h"
#include "services/cli/ops/governance/token.h"
#include "services/libapm2/apm2_command.h"

/* The caller sets the first three members, and zeroes the rest. Too large for the stack. */
struct finder {
    const char *named; /* HOST[:PORT] */
    const char *genesis_path;
    const struct known_members *known;

    uint64_t settled_ms, deadline_ms, roll_call_ms;
    struct token host;
    uint64_t host_epoch;

    /* The result. */
    struct succession newest;
    uint64_t lost_epoch; /* too many of its validators have other keys; 0: none */
    struct apm2_roll roll;
};

/* Repeats what may succeed later until the time is over. After a failure the file is unchanged. */
[[nodiscard]] enum apm_err finder_run(struct finder *finder, uint64_t timeout_ms,
                                      struct command_error *ret_error);

#endif
