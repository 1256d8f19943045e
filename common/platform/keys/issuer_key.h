/*
 * issuer_key - the public keys with which an OIDC issuer signs tokens (RFC 7517, 7518 and 8037).
 *
 * No I/O. A key is a JSON Web Key, and OpenSSL checks the signatures.
 */
#ifndef APM2_ISSUER_KEY_H
#define APM2_ISSUER_KEY_H

#include <jansson.h>

#include "common/pure/base/ids.h"

#define ISSUER_KEYS_MAX 100u

/* Whether a token's "alg" names a kind of signature that the gateway checks. */
bool issuer_algorithm_is_known(const char *algorithm);
/* Whether the key's type, its curve and its own "alg", if it has one, allow the algorithm. */
bool issuer_key_fits(const json_t *key, const char *algorithm);
/* Whether the key fits the algorithm, and has made this signature of the text. */
bool issuer_key_verifies(const json_t *key, const char *algorithm, struct span text,
                         struct span signature);

/* A new array of the set's keys that are meant for signatures and strong enough, each with only its
 * public members. It may be empty. nullptr: the JSON is no key set, or has too many keys. */
json_t *issuer_keys_of(const json_t *set);

#endif
