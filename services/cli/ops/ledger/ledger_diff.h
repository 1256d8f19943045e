/*
 * ledger_diff - compares a node's newest hashes with those of a peer.
 */
#ifndef APM2_CLI_LEDGER_DIFF_H
#define APM2_CLI_LEDGER_DIFF_H

#include <jansson.h>

#include "services/cli/ops/base/target.h"

/* `peer` is as for peer_name_choose(). `ret_body` is the answer of ask_diff(), with "consensus" to
 * say whether the node's consensus answers. UNREACHABLE: the peer cannot be compared. */
[[nodiscard]] enum apm_err ledger_diff(const struct target *target, const char *peer,
                                       json_t **ret_body, struct command_error *ret_error);

#endif
