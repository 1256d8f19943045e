/*
 * jwt - a signed JSON Web Token in its compact form.
 *
 * No I/O. Only the issuer's key set says which keys count. Members of the header that name or carry
 * a key (jku, jwk, x5u, x5c) are never used.
 */
#ifndef APM2_JWT_H
#define APM2_JWT_H

#include <jansson.h>

#include "common/pure/base/ids.h"

#define JWT_BEGINNING "eyJ" /* of a JSON object in base64 */
#define JWT_BYTES_MAX 12288u
#define JWT_SUBJECT_BYTES_MAX 1024u
/* A token without a key id is tried with at most so many keys. */
#define JWT_TRIES_MAX 8u

/* X(NAME, the cause and the next step) */
#define JWT_VERDICTS(X)                                                                            \
    X(GOOD, "")                                                                                    \
    X(TOO_LARGE, "the token has more than 12 KiB; have its issuer leave out claims")               \
    X(MALFORMED, "the token is no well-formed JWT; it may be cut short")                           \
    X(ENCRYPTED, "the token is encrypted; have its issuer only sign it")                           \
    X(NOT_JSON, "the token's header or its claims are no JSON object")                             \
    X(UNSIGNED, "the token is not signed")                                                         \
    X(OTHER_ALGORITHM, "the token's algorithm is not supported; have its issuer sign with RSA, "   \
                       "ECDSA on a NIST curve, or EdDSA")                                          \
    X(CRITICAL, "the token's header demands an extension (crit)")                                  \
    X(OTHER_TYPE,                                                                                  \
      "the token's typ marks it as no credential; send an ID token or an access token")            \
    X(EVENT, "the token reports an event, such as a logout; send an ID token or an access token")  \
    X(INCOMPLETE, "the token needs the claims iss, exp, and sub of at most 1 KiB, each once")      \
    X(ENDLESS, "the token's exp or nbf is no time in seconds")                                     \
    X(EXPIRED, "the token has expired; get a new one")                                             \
    X(EARLY, "the token is not valid yet; check the gateway's clock")                              \
    X(UNKNOWN_ISSUER, "no caller trusts the token's issuer; see `apm2 gateway list`")              \
    X(NO_KEYS, "the gateway cannot fetch the issuer's keys now; see issuer_failed in its log")     \
    X(UNKNOWN_KEY, "the token's key is not among its issuer's keys, or it is too weak, or its "    \
                   "use, key_ops or alg do not allow this signature")                              \
    X(UNNAMED_KEY, "the token names no key (kid), and its issuer has too many to try them all")    \
    X(BAD_SIGNATURE, "the token's signature is wrong")                                             \
    X(OTHER_AUDIENCE, "the token is meant for another audience; see `apm2 gateway list`")          \
    X(OTHER_CLAIMS, "the token's claims match no caller; the gateway's log names the claim")       \
    X(OTHER_CALLER,                                                                                \
      "the token does not match the caller that was named; the gateway's log says why")            \
    X(AMBIGUOUS, "the token matches two callers; name one, as in NAME:TOKEN or with --caller")

#define JWT_VERDICT_ENUM(NAME, text) JWT_##NAME,
enum jwt_verdict { JWT_VERDICTS(JWT_VERDICT_ENUM) };
#undef JWT_VERDICT_ENUM

const char *jwt_verdict_text(enum jwt_verdict verdict);

struct jwt {
    struct span signed_text, signature; /* both borrow the token */
    json_t *header, *claims;            /* as token_json.h describes them */
    uint64_t ends_ms;                   /* Unix time */
};

/* Checks all that needs no key. Release it whatever the verdict is. */
enum jwt_verdict jwt_read(struct span token, uint64_t now_ms, struct jwt *ret_jwt);
void jwt_release(struct jwt *jwt);

/* `keys` is as issuer_keys_of gives them, or nullptr. */
enum jwt_verdict jwt_verify(const struct jwt *jwt, const json_t *keys);

#endif
