/*
 * token_maker - an OIDC issuer's keys and tokens for unit tests.
 */
#ifndef APM2_TESTS_TOKEN_MAKER_H
#define APM2_TESTS_TOKEN_MAKER_H

#include <jansson.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/rsa.h>
#include <sodium.h>

#include "common/platform/os/buf.h"
#include "common/pure/base/must.h"

#define MADE_BYTES_MAX 32768u

static inline void made_append(struct buf *text, struct span bytes)
{
    static char room[MADE_BYTES_MAX];

    MUST(buf_text(text, sodium_bin2base64(room, sizeof(room), bytes.data, bytes.size,
                                          sodium_base64_VARIANT_URLSAFE_NO_PADDING)));
}

static inline void made_set(json_t *key, const char *name, struct span bytes)
{
    struct buf text;

    buf_init(&text, MADE_BYTES_MAX);
    made_append(&text, bytes);
    (void)json_object_set_new(key, name, json_string(buf_str(&text)));
    buf_release(&text);
}

static inline void made_set_number(json_t *key, const char *name, const EVP_PKEY *pair,
                                   const char *parameter)
{
    uint8_t bytes[1024];
    BIGNUM *number = nullptr;

    MUST(EVP_PKEY_get_bn_param(pair, parameter, &number) == 1);
    made_set(key, name, span_of(bytes, (size_t)BN_bn2bin(number, bytes)));
    BN_free(number);
}

/* `kind` is "RSA" or a curve. Gives the public key as a new JSON Web Key. */
static inline EVP_PKEY *made_key(const char *kind, const char *id, json_t **ret_key)
{
    const char *type = kind[0] == 'R' ? "RSA" : (kind[0] == 'P' ? "EC" : "OKP");
    json_t *key = *ret_key = json_pack("{s:s, s:s*}", "kty", type, "kid", id);
    EVP_PKEY *pair = kind[0] == 'R'   ? EVP_PKEY_Q_keygen(nullptr, nullptr, type, (size_t)2048)
                     : kind[0] == 'P' ? EVP_PKEY_Q_keygen(nullptr, nullptr, type, kind)
                                      : EVP_PKEY_Q_keygen(nullptr, nullptr,
                                                          kind[2] == '4' ? "ED448" : "ED25519");
    uint8_t point[57];
    size_t size = sizeof(point);

    MUST(pair != nullptr);
    if (kind[0] == 'R') {
        made_set_number(key, "n", pair, "n");
        made_set_number(key, "e", pair, "e");
        return pair;
    }
    (void)json_object_set_new(key, "crv", json_string(kind));
    if (kind[0] == 'P') {
        made_set_number(key, "x", pair, "qx");
        made_set_number(key, "y", pair, "qy");
    } else if (EVP_PKEY_get_raw_public_key(pair, point, &size) == 1) {
        made_set(key, "x", span_of(point, size));
    }
    return pair;
}

/* Replaces DER by the two numbers side by side, and returns their size. */
static inline size_t made_flatten(const EVP_PKEY *pair, uint8_t *signature, size_t size)
{
    const int half = (EVP_PKEY_get_bits(pair) + 7) / 8;
    const uint8_t *at = signature;
    ECDSA_SIG *numbers = d2i_ECDSA_SIG(nullptr, &at, (long)size);

    (void)BN_bn2binpad(ECDSA_SIG_get0_r(numbers), signature, half);
    (void)BN_bn2binpad(ECDSA_SIG_get0_s(numbers), signature + half, half);
    ECDSA_SIG_free(numbers);
    return 2 * (size_t)half;
}

/* Signs by `algorithm`, whatever the header says. The result is valid until the next call. */
static inline const char *made_token(EVP_PKEY *pair, const char *algorithm, const char *header,
                                     const char *claims)
{
    static struct buf token = {.max = MADE_BYTES_MAX};
    const char digest[] = {'S', 'H', 'A', algorithm[2], algorithm[3], algorithm[4], 0};
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    EVP_PKEY_CTX *options = nullptr;
    uint8_t signature[512];
    size_t size = sizeof(signature);

    buf_clear(&token);
    made_append(&token, span_of_text(header));
    (void)buf_char(&token, '.');
    made_append(&token, span_of_text(claims));
    MUST(EVP_DigestSignInit_ex(context, &options, algorithm[1] == 'S' ? digest : nullptr, nullptr,
                               nullptr, pair, nullptr) == 1);
    if (algorithm[0] == 'P')
        MUST(EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING) > 0 &&
             EVP_PKEY_CTX_set_rsa_pss_saltlen(options, RSA_PSS_SALTLEN_DIGEST) > 0);
    MUST(EVP_DigestSign(context, signature, &size, token.data, token.size) == 1);
    EVP_MD_CTX_free(context);
    if (EVP_PKEY_is_a(pair, "EC"))
        size = made_flatten(pair, signature, size);
    (void)buf_char(&token, '.');
    made_append(&token, span_of(signature, size));
    return buf_str(&token);
}

#endif
