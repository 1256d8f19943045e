/*
 * genesis_report - what a genesis file says, who has signed it, and what to type next.
 */
#ifndef APM2_CLI_GENESIS_REPORT_H
#define APM2_CLI_GENESIS_REPORT_H

#include "common/platform/keys/genesis.h"
#include "services/cli/line/say.h"

/* Prints it, whether T0 signatures are missing or not; anything else that is wrong is an error. */
[[nodiscard]] enum apm_err genesis_report(const struct invocation *invocation, const char *path,
                                          struct command_error *ret_error);

/* REJECTED unless the file has exactly the card of each --card. */
[[nodiscard]] enum apm_err genesis_check_cards(const struct invocation *invocation,
                                               const struct genesis *genesis,
                                               struct command_error *ret_error);

#endif
