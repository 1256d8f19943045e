/*
 * ssh_key - reads an Ed25519 public key in OpenSSH's formats (RFC 8709).
 *
 * The text may be one line of ssh-keygen, or a list such as authorized_keys. Comments, options and
 * keys of other types are skipped. Nothing here reads a private key, does I/O or allocates.
 */
#ifndef APM2_SSH_KEY_H
#define APM2_SSH_KEY_H

#include "common/pure/base/ids.h"

#define SSH_KEY_TYPE "ssh-ed25519"

/* The binary form: the type and the key, each after its length. */
struct ssh_key_blob {
    uint8_t bytes[51];
};
struct ssh_key_blob ssh_key_blob_of(const struct key *key);

/* A text gets the last of these that applies to any of its lines. */
enum ssh_key_verdict {
    SSH_KEY_NONE, /* the text is not in this format */
    SSH_KEY_OTHER_TYPE,
    SSH_KEY_RSA,
    SSH_KEY_CERTIFICATE,
    SSH_KEY_FIDO,
    SSH_KEY_MARKED, /* as an authority's key, or as revoked */
    SSH_KEY_OK,
    SSH_KEY_DAMAGED,
    SSH_KEY_SEVERAL,
};

/* Sets *ret_key only for SSH_KEY_OK. */
enum ssh_key_verdict ssh_key_read(struct span text, struct key *ret_key);

/* Does the text hold any OpenSSH public key, usable or not? */
bool ssh_key_is_in(struct span text);

/* The cause and the next step, to follow a file's name. nullptr for NONE and OK. */
const char *ssh_key_flaw(enum ssh_key_verdict verdict);

#endif
