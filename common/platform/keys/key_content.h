/*
 * key_content - decodes a key from bytes that have been read already.
 *
 * keyfile.c defines these functions beside those that open a file themselves. They serve sources
 * that can be read only once, such as pipes. `name` stands for the source in messages.
 */
#ifndef APM2_KEY_CONTENT_H
#define APM2_KEY_CONTENT_H

#include "common/platform/keys/consent.h"
#include "common/platform/keys/private_file.h"

/* It may hold a secret, so its owner wipes it. */
struct key_content {
    struct private_file file;
    struct span text; /* borrows from `file` */
};

/* As private_file_read, except that a file without a private key may have any mode and owner. */
[[nodiscard]] enum apm_err key_content_read(const char *path, enum private_file_guard guard,
                                            struct key_content *ret_content,
                                            struct error_detail *ret_detail);

/* As keyfile_open_sign. */
[[nodiscard]] enum apm_err key_content_open(const char *name, const struct key_content *content,
                                            const struct passphrase *passphrase,
                                            struct sign_pair *ret_pair,
                                            struct error_detail *ret_detail);

/* Reads a public key, and the consent that may follow it unless `ret_consent` is nullptr. Content
 * with a private key leaves *ret_key as it is. */
[[nodiscard]] enum apm_err key_content_public(const char *name, const struct key_content *content,
                                              struct key *ret_key, struct consent *ret_consent,
                                              struct error_detail *ret_detail);

enum keyfile_protection key_content_protection(const struct key_content *content);

#endif
