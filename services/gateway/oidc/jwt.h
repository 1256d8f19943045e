/*
 * jwt - a signed JSON Web Token in its compact form.
 *
 * No I/O. Only the issuer's key set says which keys count. Members of the header that name or carry
 * a key (jku, jwk, x5u, x5c) are never used.
 */
#ifndef APM2_GATEWAY_JWT_H
#define APM2_GATEWAY_JWT_H

#include <jansson.h>

#include "common/pure/base/ids.h"

#define JWT_BEGINNING "eyJ" /* of a JSON object in base64 */
#define JWT_BYTES_MAX 12288u
#define JWT_SUBJECT_BYTES_MAX 1024u

/* X(NAME, the cause and the next step) */
#define JWT_VERDICTS(X)                                                                            \
    X(GOOD, "")                                                                                    \
    X(TOO_LARGE, "the token has more than 12 KiB; have its issuer leave out claims")               \
    X(MALFORMED, "the token is no well-formed JWT; it may be cut short")                           \
    X(UNSIGNED, "the token is not signed")                                                         \
    X(OTHER_ALGORITHM, "the token's algorithm is neither RS256 nor ES256")                         \
    X(CRITICAL, "the token's header demands an extension (crit)")                                  \
    X(INCOMPLETE, "the token needs the claims iss, exp, and sub of at most 1 KiB")                 \
    X(ENDLESS, "the token's exp is no time in seconds")                                            \
    X(EXPIRED, "the token has expired; get a new one")                                             \
    X(EARLY, "the token is not valid yet; check the gateway's clock")                              \
    X(UNKNOWN_ISSUER, "no caller trusts the token's issuer; see `apm2 gateway list`")              \
    X(NO_KEYS, "the gateway cannot fetch the issuer's keys; see issuer_failed in its log")         \
    X(UNKNOWN_KEY, "the token's key is not among its issuer's keys")                               \
    X(BAD_SIGNATURE, "the token's signature is wrong")                                             \
    X(OTHER_AUDIENCE, "the token is meant for another audience; see `apm2 gateway list`")          \
    X(OTHER_CLAIMS, "the token's claims match no caller; the gateway's log names the claim")       \
    X(AMBIGUOUS, "the token matches two callers; give them different claims or audiences")

#define JWT_VERDICT_ENUM(NAME, text) JWT_##NAME,
enum jwt_verdict { JWT_VERDICTS(JWT_VERDICT_ENUM) };
#undef JWT_VERDICT_ENUM

const char *jwt_verdict_text(enum jwt_verdict verdict);

struct jwt {
    json_t *parts; /* as libjose takes them */
    json_t *header, *claims;
    uint64_t ends_ms; /* Unix time */
};

/* Checks all that needs no key. Release it whatever the verdict is. */
enum jwt_verdict jwt_read(struct span token, uint64_t now_ms, struct jwt *ret_jwt);
void jwt_release(struct jwt *jwt);

/* `keys` is as issuer_keys_of gives them, or NULL. */
enum jwt_verdict jwt_verify(const struct jwt *jwt, const json_t *keys);

#endif
