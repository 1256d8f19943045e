/*
 * known_namespace - tells a mistyped --namespace from one in which nothing has happened yet.
 */
#ifndef APM2_CLI_KNOWN_NAMESPACE_H
#define APM2_CLI_KNOWN_NAMESPACE_H

#include "services/cli/ops/base/target.h"

/* NOT_FOUND, with the namespaces that exist, only if a node answers that --namespace is not among
 * them. */
[[nodiscard]] enum apm_err known_namespace_check(const struct target *target,
                                                 struct command_error *ret_error);

#endif
