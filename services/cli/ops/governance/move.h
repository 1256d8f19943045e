/*
 * move - a validator has another address: its card is signed anew, and the others hear of it.
 *
 * The node itself tells them, where it finds them. Two that move at the same time find each other
 * if one of them is told where the other is, or if a third one knows both.
 */
#ifndef APM2_CLI_MOVE_H
#define APM2_CLI_MOVE_H

#include "common/platform/keys/card.h"
#include "services/cli/ops/base/target.h"

/* For the node whose settings have the new address. `others` has ID=HOST of those that have moved,
 * too. `has_moved` is called once the node has its card, before the wait for the others. */
[[nodiscard]] enum apm_err move_node(const struct target *target, struct word_list others,
                                     void (*has_moved)(const struct card *card),
                                     struct command_error *ret_error);

/* Makes the card agree with the settings. Needs neither genesis nor a running node. */
[[nodiscard]] enum apm_err move_card_only(const struct target *target, struct card *ret_card,
                                          struct command_error *ret_error);

#endif
