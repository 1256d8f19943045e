/*
 * removal - whether the cluster can go on without one of its validators.
 */
#ifndef APM2_CLI_REMOVAL_H
#define APM2_CLI_REMOVAL_H

#include <jansson.h>

#include "common/platform/governance/proposal.h"
#include "services/cli/ops/base/target.h"

/* `rows` are the validators as a node sees them. Refuses to leave too few of them, or too few that
 * work for a quorum: then nothing could be decided any more, not even their return. */
[[nodiscard]] enum apm_err removal_check(const json_t *rows, const char *id,
                                         struct command_error *ret_error);

/* Only the first of these two checks, which --force cannot skip. */
[[nodiscard]] enum apm_err removal_check_size(const json_t *rows, const char *id,
                                              struct command_error *ret_error);

/* removal_check for what a proposal removes; OK if that is no validator now. A validator is as good
 * as removed, too, if it gets a card that it may not hold (replacement.h). */
[[nodiscard]] enum apm_err removal_check_proposal(const json_t *rows,
                                                  const struct proposal *proposal, bool is_staged,
                                                  struct command_error *ret_error);

/* Nodes refuse a change that would end the quorum. This exempts the proposal on the nodes of this
 * host, or on the one that --node names. */
[[nodiscard]] enum apm_err removal_force(const struct target *target,
                                         const struct proposal *proposal,
                                         struct command_error *ret_error);

/* If the proposal removes a validator, the node that is asked ignores that one until the proposal
 * expires, or hears it again. A node on another host does neither. */
void removal_ignore(const struct target *target, const struct proposal *proposal);
void removal_hear_again(const struct target *target, const struct proposal *proposal);

/* Who gets another key starts anew with it, and is away meanwhile. The next change, which is not
 * about that validator itself, waits for it: it might lead the next epoch, or be needed for the
 * quorum. `id`: whom the change is about, "" for nobody. */
void absence_await(const struct target *target, const char *id);

#endif
