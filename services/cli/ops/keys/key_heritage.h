/*
 * key_heritage - a key that replaces an encrypted key gets the same passphrase, because whatever
 * used the old key has that one.
 */
#ifndef APM2_CLI_KEY_HERITAGE_H
#define APM2_CLI_KEY_HERITAGE_H

#include "services/cli/ops/keys/key_file.h"

/* The passphrase of the encrypted file `old`, typed or given. The caller wipes it. */
[[nodiscard]] enum apm_err key_heritage_passphrase(const char *old, struct passphrase *room,
                                                   struct command_error *error);
/* Says that this file has got it. */
void key_heritage_tell(const char *path);

/* As keygen_stage, for the node whose key file is `own`. If the node's keys are encrypted, the
 * files of `from` are encrypted first, unless they are to stay plain. */
[[nodiscard]] enum apm_err key_heritage_stage(const char *from, const char *own, bool has_signer,
                                              bool stays_plain, struct command_error *ret_error);

#endif
