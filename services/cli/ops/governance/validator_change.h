/*
 * validator_change - adds, removes or reinstates a validator, or gives it another key.
 *
 * Each function checks the change against the validators in force, and goes on as decide_propose.
 * One that was interrupted can be repeated.
 */
#ifndef APM2_CLI_VALIDATOR_CHANGE_H
#define APM2_CLI_VALIDATOR_CHANGE_H

#include "services/cli/ops/governance/decide.h"
#include "services/cli/ops/governance/new_card.h"
#include "services/cli/ops/governance/take_up.h"

/* `key_file` is as for new_card_read. */
[[nodiscard]] enum apm_err validator_change_add(const struct target *target,
                                                const struct decide_terms *terms,
                                                const char *key_file, const struct card_wish *wish,
                                                struct command_error *ret_error);
/* The id may also be a candidate's. */
[[nodiscard]] enum apm_err validator_change_remove(const struct target *target,
                                                   const struct decide_terms *terms, const char *id,
                                                   struct command_error *ret_error);

/* Without an id, these two are about the node that answers. */
[[nodiscard]] enum apm_err validator_change_rotate(const struct target *target,
                                                   const struct decide_terms *terms,
                                                   const struct take_up *files,
                                                   struct command_error *ret_error);
/* Gives a node of this host a new safety record. */
[[nodiscard]] enum apm_err validator_change_reinstate(const struct target *target,
                                                      const struct decide_terms *terms,
                                                      const char *id,
                                                      struct command_error *ret_error);

#endif
