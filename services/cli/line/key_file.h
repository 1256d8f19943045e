/*
 * key_file - reads a key that somebody signs with, and asks them for its passphrase.
 *
 * It asks at a terminal, and only for an encrypted file when no passphrase is given in one of the
 * ways of passphrase.h.
 */
#ifndef APM2_CLI_KEY_FILE_H
#define APM2_CLI_KEY_FILE_H

#include "common/platform/keys/keyfile.h"
#include "services/cli/line/say.h"

/* As keyfile_read_sign. */
WARN_UNUSED enum apm_err key_file_read(const char *path, struct sign_pair *ret_pair,
                                       struct error_detail *ret_detail);

/* Where the public half is enough: 64 hex digits, or the file of a public or a private key. Only
 * with the last is the pair's secret not zero. */
WARN_UNUSED enum apm_err key_file_read_any(const char *text, struct sign_pair *ret_pair,
                                           struct error_detail *ret_detail);

/* What was typed for this file, in `room`, which the caller wipes. NULL: nobody was asked. */
const struct passphrase *key_file_ask(const char *path, struct passphrase *room);

/* For keys that are to be made: with --encrypt one that is given, or typed twice. Else
 * *ret_passphrase is NULL. */
WARN_UNUSED enum apm_err key_file_choose(const struct invocation *invocation,
                                         struct passphrase *room,
                                         const struct passphrase **ret_passphrase,
                                         struct command_error *ret_error);

#endif
