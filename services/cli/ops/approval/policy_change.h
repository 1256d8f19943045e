/*
 * policy_change - a policy's prefix, and the definition that the given options make of it.
 */
#ifndef APM2_CLI_POLICY_CHANGE_H
#define APM2_CLI_POLICY_CHANGE_H

#include "services/cli/ops/schema/schema_change.h"

struct policy_request {
    const char *name;
    struct definition_options options;
    bool accepts_breaks;
};

struct policy_change {
    char prefix[EVENT_RESOURCE_MAX + 2];
    struct schema_change change;
};

/* The name with a final slash. */
[[nodiscard]] enum apm_err policy_prefix(const char *name, char ret_prefix[EVENT_RESOURCE_MAX + 2],
                                         struct command_error *ret_error);

/* In place. The wanted version is the one in force, or else the shipped `adjudication`, with
 * the options filled in. End with schema_change_release, also after a failure.
 */
[[nodiscard]] enum apm_err policy_change_open(const struct target *target,
                                              struct policy_request request,
                                              struct policy_change *policy,
                                              struct command_error *ret_error);

/* The same without a wanted version, for the type at the prefix that `name` gives with or
 * without its final slash. NOT_FOUND: there is none. */
[[nodiscard]] enum apm_err policy_change_open_existing(const struct target *target,
                                                       const char *name, bool accepts_breaks,
                                                       struct policy_change *policy,
                                                       struct command_error *ret_error);

/* The policy with its voters and pending changes, as a new reference. */
[[nodiscard]] enum apm_err policy_standing(const struct schema_change *change, json_t **ret_policy,
                                           struct command_error *ret_error);

#endif
