/*
 * move - a validator has another address: its card is signed anew, and the others hear of it.
 *
 * The node itself tells them, where it finds them. Two that move at the same time find each other
 * if one of them is told where the other is, or if a third one knows both.
 */
#ifndef APM2_CLI_MOVE_H
#define APM2_CLI_MOVE_H

#include "services/cli/line/say.h"

/* The whole command, for the node whose settings have the new address. Positionals: ID=HOST of
 * others that have moved. Returns the exit code. */
int move_run(const struct invocation *invocation);

/* Makes the card agree with the settings. Needs neither genesis nor a running node. */
int move_card_only(const struct invocation *invocation);

#endif
