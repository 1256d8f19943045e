/*
 * joiner - this host's node on its way to a place among the validators.
 *
 * It needs the cluster's genesis and a card of its own. What is missing is made or fetched here;
 * what is there is used, and refused if it is another cluster's or another node's. Every step may
 * be repeated after an interruption.
 */
#ifndef APM2_CLI_JOINER_H
#define APM2_CLI_JOINER_H

#include "common/platform/conf/conf_value.h"
#include "common/platform/service/cluster_files.h"
#include "services/cli/ops/governance/token.h"
#include "services/cli/ops/keys/new_passphrase.h"

struct joiner {
    struct token token;
    struct cluster_node node; /* of this host */
    struct conf *conf;
    struct card card;
};

/* All of it, until the node works as a validator. */
[[nodiscard]] enum apm_err joiner_run(const struct target *target, const struct token *token,
                                      struct key_protection protection,
                                      struct command_error *ret_error);

/* joiner_follow.c: sends the card, and says what is awaited until the node works. */
[[nodiscard]] enum apm_err joiner_follow(const struct target *target, const struct joiner *joiner,
                                         struct command_error *ret_error);

#endif
