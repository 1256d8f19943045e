/*
 * keyfile - ed25519 and X25519 key pairs, and their PEM files.
 *
 * Files are PKCS#8 PEM as `openssl pkey` reads and writes them, plain or encrypted, mode 0600.
 * private_file.h says whose are refused, passphrase.h where a program's passphrase comes from.
 * X25519 pairs are CURVE keys as they are (32 raw bytes to zmq_setsockopt).
 *
 * A struct key_pair holds a secret: its owner wipes it (key_pair_wipe) when done.
 */
#ifndef APM2_KEYFILE_H
#define APM2_KEYFILE_H

#include "common/platform/keys/passphrase.h"
#include "common/platform/os/explain.h"
#include "common/pure/base/ids.h"

struct curve_key { /* X25519 public key */
    uint8_t b[32];
};

static inline bool curve_key_eq(const struct curve_key *a, const struct curve_key *b)
{
    return memcmp(a->b, b->b, sizeof(a->b)) == 0;
}

/* Signs. `secret` is libsodium's 64 bytes: seed, then public key. It is zero if only the public key
 * is known (ssh_agent.h). */
struct sign_pair {
    uint8_t secret[64];
    struct key public_key;
};

/* Encrypts. */
struct curve_pair {
    uint8_t secret[32];
    struct curve_key public_key;
};

void sign_pair_new(struct sign_pair *ret_pair);
void curve_pair_new(struct curve_pair *ret_pair);
void sign_pair_wipe(struct sign_pair *pair);
void curve_pair_wipe(struct curve_pair *pair);

/* Creates `path` (BUSY if it exists), synced; nothing is left behind on failure. Without a
 * passphrase, nullptr, the file is plain. */
[[nodiscard]] enum apm_err keyfile_write_sign(const char *path, const struct sign_pair *pair,
                                              const struct passphrase *passphrase,
                                              struct error_detail *ret_detail);
[[nodiscard]] enum apm_err keyfile_write_curve(const char *path, const struct curve_pair *pair,
                                               const struct passphrase *passphrase,
                                               struct error_detail *ret_detail);

/* NOT_FOUND, DENIED, or KEY_FILE with the reason and what to type. */
[[nodiscard]] enum apm_err keyfile_read_sign(const char *path, struct sign_pair *ret_pair,
                                             struct error_detail *ret_detail);
[[nodiscard]] enum apm_err keyfile_read_curve(const char *path, struct curve_pair *ret_pair,
                                              struct error_detail *ret_detail);

/* The two readers above, with a passphrase that somebody typed. nullptr: the program's own. */
[[nodiscard]] enum apm_err keyfile_open_sign(const char *path, const struct passphrase *passphrase,
                                             struct sign_pair *ret_pair,
                                             struct error_detail *ret_detail);
[[nodiscard]] enum apm_err keyfile_open_curve(const char *path, const struct passphrase *passphrase,
                                              struct curve_pair *ret_pair,
                                              struct error_detail *ret_detail);

enum keyfile_protection {
    KEYFILE_UNKNOWN, /* the file cannot be read, or holds no private key */
    KEYFILE_PLAIN,
    KEYFILE_ENCRYPTED,
};
/* Judges the content alone, whatever the file's mode and owner are. */
enum keyfile_protection keyfile_protection_of(const char *path);

static inline bool keyfile_is_encrypted(const char *path)
{
    return keyfile_protection_of(path) == KEYFILE_ENCRYPTED;
}

/* Replaces a plain key file atomically with an encrypted one. An encrypted file stays as it is. */
[[nodiscard]] enum apm_err keyfile_encrypt(const char *path, const struct passphrase *passphrase,
                                           struct error_detail *ret_detail);

#endif
