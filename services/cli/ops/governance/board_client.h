/*
 * board_client - reads the board of the command's cluster, and posts to it.
 */
#ifndef APM2_CLI_BOARD_CLIENT_H
#define APM2_CLI_BOARD_CLIENT_H

#include "common/platform/governance/board.h"
#include "services/cli/ops/cluster/observation.h"

/* False on a host without a node, which cannot see the board. */
bool board_is_here(const struct target *target);

/* The chain and who may approve, as the cluster says it. The list stays empty. */
[[nodiscard]] enum apm_err board_open(const struct target *target, struct board **ret_board,
                                      struct command_error *ret_error);
/* The same with the proposals, also those that expired within the last week. */
[[nodiscard]] enum apm_err board_read(const struct target *target, struct board **ret_board,
                                      struct command_error *ret_error);

/* As board_judge. Only a node of this host is asked, and it need not answer. */
void board_judge_if_here(struct target target, struct proposal *proposal);

/* By its id or the beginning of it. NOT_FOUND, or BAD_INPUT if several begin so. */
[[nodiscard]] enum apm_err board_find(const struct board *board, const char *id,
                                      const struct notice **ret_notice,
                                      struct command_error *ret_error);

/* Makes the proposal with all its approvals known to all nodes. */
[[nodiscard]] enum apm_err board_post(const struct target *target, const struct proposal *proposal,
                                      struct observation_place *ret_place,
                                      struct command_error *ret_error);
/* Counts only for the node that proposed it, and until another has approved it. */
[[nodiscard]] enum apm_err board_withdraw(const struct target *target,
                                          const struct proposal *proposal,
                                          struct command_error *ret_error);

#endif
