/*
 * keygen - creates a validator's keys, safety record and card together (DURABILITY 3).
 *
 * For output "dir/n1.pem": n1.pem and n1.feed.pem (ed25519), n1.<service>.pem (X25519) for
 * each peer-facing service, n1.safety and n1.card.json. All or nothing: if one of the files
 * exists, nothing is written, and a failure removes what was written.
 */
#ifndef APM2_KEYGEN_H
#define APM2_KEYGEN_H

#include <limits.h>

#include "common/platform/keys/card.h"

/* Holds the validator's key in place of a key file. Its other keys are files all the same. */
struct keygen_signer {
    /* Sets the signature, and the key if the card has none yet. */
    enum apm_err (*sign)(const struct keygen_signer *signer, struct card *card,
                         struct error_detail *ret_detail);
};

struct keygen_options {
    const char *id;
    const char *address;
    struct card_ports ports;             /* 0: the default */
    const struct passphrase *passphrase; /* of all the keys; nullptr: they are not encrypted */
    const struct keygen_signer *signer;  /* nullptr: the key is a new file */
};

/* ret_card may be nullptr. */
[[nodiscard]] enum apm_err keygen_write(const char *output, const struct keygen_options *options,
                                        struct card *ret_card, struct error_detail *ret_detail);

/* The same keys with another safety record, and the card that says so: for a node whose record is
 * lost. `signer` is nullptr if the key is in its file. */
[[nodiscard]] enum apm_err keygen_renew(const char *key_file, const char *output,
                                        const struct keygen_signer *signer, struct card *ret_card,
                                        struct error_detail *ret_detail);

/* Finds one of a node's private keys that has this protection. */
bool keygen_find(const char *key_file, enum keyfile_protection protection, char ret_path[PATH_MAX]);

/* Encrypts those of a node's private keys that are plain, in place. May be repeated. */
[[nodiscard]] enum apm_err keygen_encrypt(const char *key_file, const struct passphrase *passphrase,
                                          struct error_detail *ret_detail);

/* The *next* files of a node lie beside its own, as in n1.next.pem. They wait there until a change
 * of the validators that makes them the node's own is in force.
 *
 * Copies the files of `from` there, in place of others that waited. `typed` opens them to
 * check them; nullptr: the program's own passphrase does. With `has_signer`, the file `from` itself
 * may be missing or hold something else than a key. */
[[nodiscard]] enum apm_err keygen_stage(const char *from, const struct passphrase *typed,
                                        const char *key_file, bool has_signer,
                                        struct error_detail *ret_detail);

/* The next files take the place of the node's own. They are moved: an empty safety record can't
 * replace the one that it became. After an interruption it has to be repeated. */
[[nodiscard]] enum apm_err keygen_take_up(const char *key_file, struct error_detail *ret_detail);

/* NOT_FOUND: none waits. */
[[nodiscard]] enum apm_err keygen_next_card(const char *key_file, struct card *ret_card,
                                            struct error_detail *ret_detail);

/* Repeats a keygen_take_up that was interrupted. */
[[nodiscard]] enum apm_err keygen_resume(const char *key_file, struct error_detail *ret_detail);

/* False: the safety record beside the key is missing, damaged, marked as outdated, or not the one
 * that the card names. A record that cannot be opened for another reason counts as there. */
bool keygen_has_record(const char *key_file, const struct card *card);

/* keygen_renew and keygen_take_up in one, for a node that does not run. */
[[nodiscard]] enum apm_err keygen_renew_in_place(const char *key_file,
                                                 const struct keygen_signer *signer,
                                                 struct card *ret_card,
                                                 struct error_detail *ret_detail);

/* An actor's key: ed25519 only. passphrase and ret_key may be nullptr. */
[[nodiscard]] enum apm_err key_new(const char *output, const struct passphrase *passphrase,
                                   struct key *ret_key, struct error_detail *ret_detail);

/* "dir/n1.pem" + "consensus.pem" -> "dir/n1.consensus.pem". False: no ".pem", or
 * it does not fit. */
bool keygen_sibling(const char *output, const char *suffix, char *out, size_t capacity);

#endif
