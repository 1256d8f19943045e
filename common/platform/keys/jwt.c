#include "common/platform/keys/jwt.h"

#include <sodium.h>
#include <strings.h>

#include "common/platform/json/json_field.h"
#include "common/platform/keys/issuer_key.h"
#include "common/platform/keys/token_json.h"

/* An issuer's clock may be ahead by so much. A token's end gets no such margin. */
constexpr unsigned EARLY_MS = 60000;
#define TIME_MAX_S 1e12

const char *jwt_verdict_text(enum jwt_verdict verdict)
{
#define VERDICT_TEXT(NAME, text) [JWT_##NAME] = (text),
    static const char *const texts[] = {JWT_VERDICTS(VERDICT_TEXT)};

    return texts[verdict];
}

/* Takes what stands before the next dot. False: there is no dot. */
static bool take_part(struct span *rest, struct span *ret_part)
{
    const uint8_t *dot = rest->size > 0 ? memchr(rest->data, '.', rest->size) : nullptr;

    if (dot == nullptr)
        return false;
    *ret_part = span_of(rest->data, (size_t)(dot - rest->data));
    *rest = span_of(dot + 1, rest->size - ret_part->size - 1);
    return true;
}

/* The result has no data if the text is no base64, or does not fit. */
static struct span decode(struct span text, uint8_t *room, size_t capacity)
{
    size_t size = 0;

    if (sodium_base642bin(room, capacity, (const char *)text.data, text.size, nullptr, &size,
                          nullptr, sodium_base64_VARIANT_URLSAFE_NO_PADDING) != 0)
        return span_of(nullptr, 0);
    return span_of(room, size);
}

/* Without `ret_object`, it only checks the encoding. */
static bool read_part(struct span part, json_t **ret_object)
{
    UNCLEARED uint8_t room[JWT_BYTES_MAX];
    const struct span plain = decode(part, room, sizeof(room));

    if (plain.data != nullptr && ret_object != nullptr)
        *ret_object = token_json_read(plain);
    return plain.data != nullptr;
}

static enum jwt_verdict read_parts(struct span token, struct jwt *jwt)
{
    struct span header, payload, signature = token;

    if (!take_part(&signature, &header) || !take_part(&signature, &payload) ||
        !read_part(header, &jwt->header))
        return JWT_MALFORMED;
    if (json_object_get(jwt->header, "enc") != nullptr)
        return JWT_ENCRYPTED;
    if (!read_part(payload, &jwt->claims) || !read_part(signature, nullptr))
        return JWT_MALFORMED;
    if (jwt->header == nullptr || jwt->claims == nullptr)
        return JWT_NOT_JSON;
    jwt->signed_text = span_of(token.data, header.size + 1 + payload.size);
    jwt->signature = signature;
    return signature.size == 0 ? JWT_UNSIGNED : JWT_GOOD;
}

static bool is_among(const char *text, const char *const *list)
{
    while (*list != nullptr && strcasecmp(text, *list) != 0)
        list++;
    return *list != nullptr;
}

/* Keycloak has these in a claim. */
static const char *const other_types[] = {"Refresh", "Offline", "Logout", nullptr};

/* An issuer signs other things with the same key, and marks them with a media type such as
 * logout+jwt (RFC 8725, 3.11). RFC 7515, 4.1.9 says how to compare it. A plain word, such as
 * JWT or Bearer, is no such mark. */
static bool has_credential_type(const json_t *header)
{
    static const char *const types[] = {"at+jwt", "id+jwt", "id_token+jwt", nullptr};
    static const char prefix[] = "application/";
    const json_t *given = json_object_get(header, "typ");
    const char *type = json_text(header, "typ");

    if (strncasecmp(type, prefix, strlen(prefix)) == 0)
        type += strlen(prefix);
    if (given != nullptr && !json_is_string(given))
        return false;
    return strchr(type, '+') != nullptr ? is_among(type, types) : !is_among(type, other_types);
}

/* The type in the header is optional, so a logout token may differ from an ID token only by this
 * claim, whose members are named by URIs (RFC 8417, 2.2). */
static bool reports_event(const json_t *claims)
{
    json_t *events = json_object_get(claims, "events");

    for (void *at = json_object_iter(events); at != nullptr; at = json_object_iter_next(events, at))
        if (strchr(json_object_iter_key(at), ':') != nullptr)
            return true;
    return false;
}

static enum jwt_verdict check_kind(const struct jwt *jwt)
{
    const char *algorithm = json_text(jwt->header, "alg");

    if (strcmp(algorithm, "none") == 0)
        return JWT_UNSIGNED;
    if (!issuer_algorithm_is_known(algorithm))
        return JWT_OTHER_ALGORITHM;
    if (json_object_get(jwt->header, "crit") != nullptr)
        return JWT_CRITICAL;
    if (reports_event(jwt->claims))
        return JWT_EVENT;
    if (!has_credential_type(jwt->header) || is_among(json_text(jwt->claims, "typ"), other_types))
        return JWT_OTHER_TYPE;
    return JWT_GOOD;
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
    if (json_number_value(end) >= TIME_MAX_S || (start != nullptr && !json_is_number(start)))
        return JWT_ENDLESS;
    jwt->ends_ms = time_ms_of(end);
    if (now_ms >= jwt->ends_ms)
        return JWT_EXPIRED;
    return time_ms_of(start) > now_ms + EARLY_MS ? JWT_EARLY : JWT_GOOD;
}

enum jwt_verdict jwt_read(struct span token, uint64_t now_ms, struct jwt *ret_jwt)
{
    *ret_jwt = (struct jwt){.header = nullptr};
    if (token.size > JWT_BYTES_MAX)
        return JWT_TOO_LARGE;
    enum jwt_verdict verdict = read_parts(token, ret_jwt);
    if (verdict == JWT_GOOD)
        verdict = check_kind(ret_jwt);
    return verdict == JWT_GOOD ? check_claims(ret_jwt, now_ms) : verdict;
}

void jwt_release(struct jwt *jwt)
{
    json_decref(jwt->header);
    json_decref(jwt->claims);
}

enum jwt_verdict jwt_verify(const struct jwt *jwt, const json_t *keys)
{
    const char *id = json_text(jwt->header, "kid"), *algorithm = json_text(jwt->header, "alg");
    UNCLEARED uint8_t room[JWT_BYTES_MAX];
    const struct span signature = decode(jwt->signature, room, sizeof(room));
    uint32_t n_tried = 0;

    if (keys == nullptr)
        return JWT_NO_KEYS;
    for (size_t i = 0; i < json_array_size(keys); i++) {
        const json_t *key = json_array_get(keys, i);
        const char *key_id = json_text(key, "kid");
        if (!issuer_key_fits(key, algorithm) ||
            (id[0] != 0 && key_id[0] != 0 && strcmp(id, key_id) != 0))
            continue;
        if (n_tried++ == JWT_TRIES_MAX)
            return JWT_UNNAMED_KEY;
        if (issuer_key_verifies(key, algorithm, jwt->signed_text, signature))
            return JWT_GOOD;
    }
    return n_tried > 0 ? JWT_BAD_SIGNATURE : JWT_UNKNOWN_KEY;
}
