/*
 * key_options - the options that name keys, or say how a new key is protected.
 */
#ifndef APM2_CLI_KEY_OPTIONS_H
#define APM2_CLI_KEY_OPTIONS_H

#include "services/cli/ops/keys/key_file.h"
#include "services/cli/line/say.h"

/* USAGE if standard input would have to supply both the key and the command's data. */
[[nodiscard]] enum apm_err key_options_check_stdin(const struct invocation *invocation,
                                                   struct command_error *ret_error);

/* USAGE if the option names a joint root and also a key, of which only the last would count. */
[[nodiscard]] enum apm_err key_options_check_root(const struct invocation *invocation,
                                                  enum option option,
                                                  struct command_error *ret_error);

/* What new keys get without --encrypt and --plain. */
enum key_default { KEY_DEFAULT_PLAIN, KEY_DEFAULT_GIVEN_PASSPHRASE };

/* The passphrase of keys that are to be made: one that is given, or with --encrypt one that is
 * typed twice. *ret_passphrase is nullptr if they stay plain. */
[[nodiscard]] enum apm_err key_options_choose(const struct invocation *invocation,
                                              enum key_default otherwise, struct passphrase *room,
                                              const struct passphrase **ret_passphrase,
                                              struct command_error *ret_error);

#endif
