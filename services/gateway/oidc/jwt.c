#include "services/gateway/oidc/jwt.h"

#include <jose/jws.h>
#include <sodium.h>

#include "common/platform/json/json_field.h"
#include "common/platform/json/json_read.h"
#include "common/pure/base/must.h"

/* An issuer's clock may be ahead by so much. A token's end gets no such margin. */
#define EARLY_MS 60000u
#define TIME_MAX_S 1e12
/* A token without a key id is tried with at most so many keys. */
#define TRIES_MAX 8u

const char *jwt_verdict_text(enum jwt_verdict verdict)
{
#define VERDICT_TEXT(NAME, text) [JWT_##NAME] = (text),
    static const char *const texts[] = {JWT_VERDICTS(VERDICT_TEXT)};

    return texts[verdict];
}

/* Takes what stands before the next dot. False: there is no dot. */
static bool take_part(struct span *rest, struct span *ret_part)
{
    const uint8_t *dot = rest->size > 0 ? memchr(rest->data, '.', rest->size) : NULL;

    if (dot == NULL)
        return false;
    *ret_part = span_of(rest->data, (size_t)(dot - rest->data));
    *rest = span_of(dot + 1, rest->size - ret_part->size - 1);
    return true;
}

/* Without `ret_object`, it only checks the encoding. */
static bool decode(struct span part, json_t **ret_object)
{
    uint8_t plain[JWT_BYTES_MAX];
    struct error_detail ignored;
    size_t size = 0;

    if (sodium_base642bin(plain, sizeof(plain), (const char *)part.data, part.size, NULL, &size,
                          NULL, sodium_base64_VARIANT_URLSAFE_NO_PADDING) != 0)
        return false;
    return ret_object == NULL || (json_read(span_of(plain, size), ret_object, &ignored) == APM_OK &&
                                  json_is_object(*ret_object));
}

static uint64_t time_ms_of(const json_t *claim)
{
    const double seconds = json_number_value(claim);

    if (seconds <= 0)
        return 0;
    return (uint64_t)((seconds < TIME_MAX_S ? seconds : TIME_MAX_S) * 1000);
}

static enum jwt_verdict check_claims(struct jwt *jwt, uint64_t now_ms)
{
    const json_t *end = json_object_get(jwt->claims, "exp");
    const json_t *start = json_object_get(jwt->claims, "nbf");
    const size_t subject_size = strlen(json_text(jwt->claims, "sub"));

    if (!json_is_number(end) || json_text(jwt->claims, "iss")[0] == 0 || subject_size == 0 ||
        subject_size > JWT_SUBJECT_BYTES_MAX)
        return JWT_INCOMPLETE;
    if (start != NULL && !json_is_number(start))
        return JWT_MALFORMED;
    if (json_number_value(end) >= TIME_MAX_S)
        return JWT_ENDLESS;
    jwt->ends_ms = time_ms_of(end);
    if (now_ms >= jwt->ends_ms)
        return JWT_EXPIRED;
    return time_ms_of(start) > now_ms + EARLY_MS ? JWT_EARLY : JWT_GOOD;
}

enum jwt_verdict jwt_read(struct span token, uint64_t now_ms, struct jwt *ret_jwt)
{
    struct span header, payload, signature = token;

    *ret_jwt = (struct jwt){.parts = NULL};
    if (token.size > JWT_BYTES_MAX)
        return JWT_TOO_LARGE;
    if (!take_part(&signature, &header) || !take_part(&signature, &payload) ||
        !decode(header, &ret_jwt->header) || !decode(payload, &ret_jwt->claims) ||
        !decode(signature, NULL))
        return JWT_MALFORMED;
    const char *algorithm = json_text(ret_jwt->header, "alg");
    if (signature.size == 0 || strcmp(algorithm, "none") == 0)
        return JWT_UNSIGNED;
    if (strcmp(algorithm, "RS256") != 0 && strcmp(algorithm, "ES256") != 0)
        return JWT_OTHER_ALGORITHM;
    if (json_object_get(ret_jwt->header, "crit") != NULL)
        return JWT_CRITICAL;
    ret_jwt->parts =
        json_pack("{s:s%, s:s%, s:s%}", "protected", header.data, header.size, "payload",
                  payload.data, payload.size, "signature", signature.data, signature.size);
    return ret_jwt->parts != NULL ? check_claims(ret_jwt, now_ms) : JWT_MALFORMED;
}

void jwt_release(struct jwt *jwt)
{
    json_decref(jwt->parts);
    json_decref(jwt->header);
    json_decref(jwt->claims);
}

/* libjose would write its complaints to standard error, without a limit on their rate. */
/* NOLINTNEXTLINE(readability-function-size): libjose chooses the parameters */
static void ignore_complaint(void *state, const char *file, int line, uint64_t code,
                             const char *format, va_list args)
{
    (void)state, (void)file, (void)line, (void)code, (void)format, (void)args;
}

static bool is_signed_by(const struct jwt *jwt, const json_t *key)
{
    jose_cfg_t *config = jose_cfg();

    MUST(config != NULL);
    jose_cfg_set_err_func(config, ignore_complaint, NULL);
    const bool is_signed = jose_jws_ver(config, jwt->parts, NULL, key, true);
    jose_cfg_decref(config);
    return is_signed;
}

enum jwt_verdict jwt_verify(const struct jwt *jwt, const json_t *keys)
{
    const char *id = json_text(jwt->header, "kid");
    uint32_t n_tried = 0;

    if (keys == NULL)
        return JWT_NO_KEYS;
    for (size_t i = 0; i < json_array_size(keys) && n_tried < TRIES_MAX; i++) {
        const json_t *key = json_array_get(keys, i);
        const char *key_id = json_text(key, "kid");
        if (strcmp(json_text(key, "alg"), json_text(jwt->header, "alg")) != 0 ||
            (id[0] != 0 && key_id[0] != 0 && strcmp(id, key_id) != 0))
            continue;
        if (is_signed_by(jwt, key))
            return JWT_GOOD;
        n_tried++;
    }
    return n_tried > 0 ? JWT_BAD_SIGNATURE : JWT_UNKNOWN_KEY;
}
