/*
 * approver_check - finds the approvers who have no capability to vote.
 */
#ifndef APM2_CLI_APPROVER_CHECK_H
#define APM2_CLI_APPROVER_CHECK_H

#include "services/cli/ops/schema/schema_source.h"

struct approver_check {
    json_t *found;   /* a new array of {"namespace", "prefix", "key"} */
    bool is_partial; /* the key reads only some prefixes of a namespace */
    char
        hiding[ID_BYTES_MAX + 1]; /* one in which it cannot see an approver's capabilities, or "" */
};

/* Checks the types below the prefix, which may be nullptr, in the target's namespace or else in
 * all. `found` is set also after a failure. */
[[nodiscard]] enum apm_err approver_check(const struct target *target, const char *prefix,
                                          struct approver_check *ret_check,
                                          struct command_error *ret_error);

#endif
