/*
 * actor_key - an actor's public key as users give it, in any form of key_file_read_any.
 */
#ifndef APM2_CLI_ACTOR_KEY_H
#define APM2_CLI_ACTOR_KEY_H

#include "common/pure/base/ids.h"
#include "common/platform/keys/consent.h"
#include "services/cli/ops/base/target.h"

#define ACTOR_KEY_TEXT (2 * sizeof(struct key) + 1)

/* `label` is the option that gave the text; nullptr for an argument. */
[[nodiscard]] enum apm_err actor_key_read(const char *text, const char *label, struct key *ret_key,
                                          struct command_error *ret_error);

/* All that a key's file holds. Its user wipes the pair. */
struct grantee {
    struct sign_pair pair; /* the secret is zero for a public key */
    struct consent consent;
};

[[nodiscard]] enum apm_err actor_key_read_all(const char *text, const char *label,
                                              struct grantee *ret_grantee,
                                              struct command_error *ret_error);

void actor_key_text(const struct key *key, char ret_text[ACTOR_KEY_TEXT]);

/* The KEY of a text that is KEY or NAME=KEY. */
const char *named_key_text(const char *value);

/* USAGE unless people can read the name beside a key. */
[[nodiscard]] enum apm_err named_key_check(struct span name, struct command_error *ret_error);

#endif
