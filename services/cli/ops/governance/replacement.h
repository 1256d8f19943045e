/*
 * replacement - a validator gets another key or safety record: does it hold them?
 *
 * Any node can make a card with another's id and address, and propose it. If that comes into force,
 * the validator is out, and whoever made the card has its place. Two things show that a card is
 * the validator's: its files wait on that host, or the validator has approved it, which it does
 * only then. Who published the proposal shows nothing: a node publishes files that it is given.
 */
#ifndef APM2_CLI_REPLACEMENT_H
#define APM2_CLI_REPLACEMENT_H

#include "common/platform/governance/proposal.h"
#include "services/cli/ops/base/target.h"

/* False: the proposal is neither a rotation nor a reinstatement, or its card is malformed. */
bool replacement_card(const struct proposal *proposal, struct card *ret_card);

/* By the validator whose card it replaces. */
bool replacement_is_accepted(const struct proposal *proposal);

/* Its files wait beside those of a node of this host. False also if they cannot be read. */
bool replacement_is_staged(const struct target *target, const struct proposal *proposal);

/* REJECTED if a validator would sign away its own place with this key. */
[[nodiscard]] enum apm_err replacement_check_signer(const struct target *target,
                                                    const struct proposal *proposal,
                                                    const struct key *signer,
                                                    struct command_error *ret_error);

#endif
