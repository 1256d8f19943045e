/*
 * namespace_change - proposes a namespace, a setting of one, or another owner of its root. Each
 * function goes on as decide_propose.
 */
#ifndef APM2_CLI_NAMESPACE_CHANGE_H
#define APM2_CLI_NAMESPACE_CHANGE_H

#include "services/cli/ops/governance/decide.h"

/* Without a grantee, the root goes to the key that signs the event. */
[[nodiscard]] enum apm_err namespace_change_create(const struct target *target,
                                                   const struct decide_terms *terms,
                                                   const char *name, const char *grantee,
                                                   struct command_error *ret_error);

/* The assignment names the namespace, as in "clock.team=wall". */
[[nodiscard]] enum apm_err namespace_change_set(const struct target *target,
                                                const struct decide_terms *terms, const char *name,
                                                const char *assignment,
                                                struct command_error *ret_error);

struct root_request {
    const char *name, *grantee;
    const char *id; /* of the root; nullptr: the namespace has only one */
    bool keeps_delegations, releases_leases;
};

[[nodiscard]] enum apm_err namespace_change_root(const struct target *target,
                                                 const struct decide_terms *terms,
                                                 const struct root_request *request,
                                                 struct command_error *ret_error);

#endif
