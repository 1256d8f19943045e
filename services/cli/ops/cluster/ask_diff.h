/*
 * ask_diff - how a node's ledger differs from that of another validator.
 */
#ifndef APM2_CLI_ASK_DIFF_H
#define APM2_CLI_ASK_DIFF_H

#include <jansson.h>

#include "services/cli/ops/cluster/cluster.h"

/* A node that has just started has no connections yet: it is asked again for some seconds before
 * its peer counts as unreachable. ret_body: a new reference. */
[[nodiscard]] enum apm_err ask_diff(const struct target *target, const char *peer,
                                    const char *space, json_t **ret_body,
                                    struct command_error *ret_error);

#endif
