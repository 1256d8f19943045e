/*
 * key_file - reads a key that somebody signs with, and asks them for its passphrase.
 *
 * It asks at a terminal, and only for an encrypted file when no passphrase is given in one of the
 * ways of passphrase.h.
 */
#ifndef APM2_CLI_KEY_FILE_H
#define APM2_CLI_KEY_FILE_H

#include "common/platform/keys/consent.h"
#include "services/cli/ops/base/target.h"

/* Reads a key that is to sign, from any source of key_source.h. For an OpenSSH public key the pair
 * has no secret, and sign_pair_sign asks ssh-agent. */
[[nodiscard]] enum apm_err key_file_read(const char *path, struct sign_pair *ret_pair,
                                         struct error_detail *ret_detail);
/* The same for an actor, whose file may also be a mounted secret. */
[[nodiscard]] enum apm_err key_file_read_actor(const char *path, struct sign_pair *ret_pair,
                                               struct error_detail *ret_detail);

/* Where the public half is enough: 64 hex digits, or the source of a public or a private key. Only
 * with the last is the pair's secret not zero. */
[[nodiscard]] enum apm_err key_file_read_any(const char *text, struct sign_pair *ret_pair,
                                             struct error_detail *ret_detail);
/* The same, but only its owner may be able to read a private key's file. */
[[nodiscard]] enum apm_err key_file_read_any_t0(const char *text, struct sign_pair *ret_pair,
                                                struct error_detail *ret_detail);
/* As key_file_read_any, and a file also sets `ret_consent`. */
[[nodiscard]] enum apm_err key_file_read_grantee(const char *text, struct sign_pair *ret_pair,
                                                 struct consent *ret_consent,
                                                 struct error_detail *ret_detail);

/* Both judge the content of any source, whatever a file's mode and owner are. */
enum keyfile_protection key_file_protection(const char *path);
bool key_file_is_ssh(const char *path);

/* What was typed for this file, in `room`, which the caller wipes. nullptr: nobody was asked. */
const struct passphrase *key_file_ask(const char *path, struct passphrase *room);

/* Does the text name a joint root? USAGE if it also names a file. */
[[nodiscard]] enum apm_err key_file_means_t0(const char *text, bool *ret_is_t0,
                                             struct error_detail *ret_detail);

#endif
