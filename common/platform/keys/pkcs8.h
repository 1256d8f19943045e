/*
 * pkcs8 - a 32-byte private key as PKCS#8 PEM text and back (RFC 8410).
 *
 * Exactly the form `openssl pkey` writes for ed25519 and X25519: version 0, no
 * attributes. Both ends hold a secret: the caller wipes them.
 */
#ifndef APM2_PKCS8_H
#define APM2_PKCS8_H

#include "common/platform/keys/pem.h"

enum pkcs8_kind { PKCS8_ED25519, PKCS8_X25519 };

#define PKCS8_PEM_BYTES_MAX PEM_SHORT_BYTES_MAX
#define PKCS8_DER_BYTES 48u

struct pkcs8_key {
    enum pkcs8_kind kind;
    uint8_t secret[32];
};

/* Returns the length of the text. */
size_t pkcs8_encode(const struct pkcs8_key *key, char out[PKCS8_PEM_BYTES_MAX]);

/* "ed25519" */
const char *pkcs8_kind_name(enum pkcs8_kind kind);

/* False unless the text has exactly one plain private key, and it is of these kinds. */
bool pkcs8_decode(struct span text, struct pkcs8_key *ret_key);

/* What the text has in base64. */
void pkcs8_der_encode(const struct pkcs8_key *key, uint8_t out[PKCS8_DER_BYTES]);
bool pkcs8_der_decode(const uint8_t der[PKCS8_DER_BYTES], struct pkcs8_key *ret_key);

#endif
