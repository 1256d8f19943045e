/*
 * key_text - what the text of a key file holds: a public key as PEM (RFC 8410) or in OpenSSH's
 * format, or the reason why it is not the key that was expected.
 */
#ifndef APM2_KEY_TEXT_H
#define APM2_KEY_TEXT_H

#include "common/platform/keys/pem.h"

/* Does a PKCS#8 block begin in it, plain or encrypted? */
bool key_text_has_secret(struct span text);

/* Does it hold an OpenSSH public key, and no key as PEM, which would take precedence? */
bool key_text_is_ssh(struct span text);

/* False unless the text has exactly one public key, which is ed25519. */
bool key_text_read_public(struct span text, struct key *ret_key);

/* As `openssl pkey -pubout` writes it. Returns the length of the text. */
size_t key_text_write_public(const struct key *key, char out[PEM_SHORT_BYTES_MAX]);

/* For a text from which no key could be read: the cause and the next step. Never quotes it. */
const char *key_text_flaw(struct span text);

#endif
