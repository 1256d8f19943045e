/*
 * grant_options - reads the prefixes and rights of `apm2 gateway add`.
 *
 * A --right belongs to the prefix before it, or to all of several that stand there in a row. One
 * before the first --prefix belongs to all prefixes.
 */
#ifndef APM2_CLI_GRANT_OPTIONS_H
#define APM2_CLI_GRANT_OPTIONS_H

#include "services/cli/line/command.h"
#include "services/cli/ops/gateway/grant_plan.h"

struct grant_defaults {
    const char *prefix; /* without any --prefix */
    const char *rights; /* of a prefix without a --right */
};

[[nodiscard]] enum apm_err grant_plan_read(const struct invocation *invocation,
                                           const struct grant_defaults *defaults,
                                           struct grant_plan *ret_plan,
                                           struct command_error *ret_error);

#endif
