/*
 * key_options - the options that name keys, or say how a new key is protected.
 */
#ifndef APM2_CLI_KEY_OPTIONS_H
#define APM2_CLI_KEY_OPTIONS_H

#include "services/cli/line/command.h"
#include "services/cli/ops/keys/new_passphrase.h"

/* USAGE if standard input would have to supply both the key and the command's data. */
[[nodiscard]] enum apm_err key_options_check_stdin(const struct invocation *invocation,
                                                   struct command_error *ret_error);

/* USAGE if the option names a joint root and also a key, of which only the last would count. */
[[nodiscard]] enum apm_err key_options_check_root(const struct invocation *invocation,
                                                  enum option option,
                                                  struct command_error *ret_error);

/* --encrypt and --plain. */
struct key_protection key_options_protection(const struct invocation *invocation);

#endif
