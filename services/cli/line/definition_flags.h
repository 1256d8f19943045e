/*
 * definition_flags - a definition as a command line gives it: a file or a shipped name, and the
 * options --approver, --group, --need and --expires, which fill it in.
 */
#ifndef APM2_CLI_DEFINITION_FLAGS_H
#define APM2_CLI_DEFINITION_FLAGS_H

#include "common/platform/schema/definition_json.h"
#include "services/cli/line/option_values.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/submit/actor_key.h"

struct definition_flags {
    struct key keys[DEFINITION_APPROVERS_MAX];
    struct joint_name groups[DEFINITION_APPROVERS_MAX];
    struct definition_options options; /* points to both */
};

bool definition_flags_are_given(const struct invocation *invocation);
[[nodiscard]] enum apm_err definition_flags_read(const struct invocation *invocation,
                                                 struct definition_flags *ret_flags,
                                                 struct command_error *ret_error);

/* For a file that is only compared, and may have been registered by a release that took likely
 * mistakes (schema_translate.h). Release the result with definition_free. */
[[nodiscard]] enum apm_err definition_flags_load(const struct invocation *invocation,
                                                 const char *source,
                                                 struct definition **ret_definition,
                                                 struct command_error *ret_error);

/* definition_load with these options, which also gives the notes as a new array. With --json it
 * prints none. */
[[nodiscard]] enum apm_err definition_flags_import(const struct invocation *invocation,
                                                   const char *source,
                                                   struct definition **ret_definition,
                                                   json_t **ret_notes,
                                                   struct command_error *ret_error);

/* The values of --approver and --requester. */
struct option_values definition_flags_named_keys(const struct invocation *invocation);

#endif
