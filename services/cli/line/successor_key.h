/*
 * successor_key - a key that replaces an encrypted key is encrypted too.
 *
 * The successor gets the old key's passphrase, because whatever used the old key has that one.
 * --plain drops the protection on purpose. If the old key's file is not at hand, a new key gets
 * the passphrase that is given, if there is one.
 */
#ifndef APM2_CLI_SUCCESSOR_KEY_H
#define APM2_CLI_SUCCESSOR_KEY_H

#include "services/cli/line/say.h"
#include "services/cli/ops/keys/key_file.h"

/* Creates an actor's next key in `output`, or reads it if the file exists. `old` names the key that
 * it replaces, as key_file_read_any takes it. With --encrypt the passphrase is a new one. */
[[nodiscard]] enum apm_err successor_key_of_actor(const struct invocation *invocation,
                                                  const char *old, const char *output,
                                                  struct sign_pair *ret_pair,
                                                  struct command_error *ret_error);

#endif
