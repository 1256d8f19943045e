/*
 * node_card - the keys and the card of the node that some settings describe.
 */
#ifndef APM2_CLI_NODE_CARD_H
#define APM2_CLI_NODE_CARD_H

#include "common/platform/conf/conf_value.h"
#include "common/platform/keys/card.h"
#include "services/cli/ops/base/error.h"
#include "services/cli/ops/keys/new_passphrase.h"

/* Makes them if there are none, with a passphrase as new_passphrase.h decides. The card says what
 * the settings say, and is signed again if they have changed. A key that the services would refuse
 * is refused here. */
[[nodiscard]] enum apm_err node_card_have(struct key_protection protection, const struct conf *conf,
                                          const char *id, struct card *ret_card,
                                          struct command_error *ret_error);

/* Whether the node has a key, in its file or in its signer. */
bool node_card_exists(const struct conf *conf);

#endif
