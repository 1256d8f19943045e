/*
 * actor_key - an actor's public key as users give it: 64 hex digits, or a public or private PEM.
 */
#ifndef APM2_CLI_ACTOR_KEY_H
#define APM2_CLI_ACTOR_KEY_H

#include "common/pure/base/ids.h"
#include "services/cli/line/say.h"

#define ACTOR_KEY_TEXT (2 * sizeof(struct key) + 1)

/* `label` names the argument in the error. */
/* `label` is the option that gave the text; NULL for an argument. */
WARN_UNUSED enum apm_err actor_key_read(const char *text, const char *label, struct key *ret_key,
                                        struct command_error *ret_error);

void actor_key_text(const struct key *key, char ret_text[ACTOR_KEY_TEXT]);

#endif
