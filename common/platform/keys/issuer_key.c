#include "common/platform/keys/issuer_key.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>
#include <openssl/rsa.h>
#include <sodium.h>

#include "common/platform/json/json_field.h"
#include "common/pure/base/must.h"

/* Outside these bounds a key is weak, or so costly that tokens could stall a gateway. */
constexpr unsigned MODULUS_BITS_MIN = 2048;
constexpr unsigned MODULUS_BYTES_MAX = 1024;
constexpr unsigned EXPONENT_BYTES_MAX = 8;
constexpr unsigned COORDINATE_BYTES_MAX = 66;

enum scheme { SCHEME_PKCS1, SCHEME_PSS, SCHEME_ECDSA, SCHEME_EDDSA };

static const struct algorithm {
    const char *name, *type;
    enum scheme scheme;
    const char *digest, *curve;
    size_t coordinate_bytes;
} algorithms[] = {
    {"RS256", "RSA", SCHEME_PKCS1, "SHA256", nullptr, 0},
    {"RS384", "RSA", SCHEME_PKCS1, "SHA384", nullptr, 0},
    {"RS512", "RSA", SCHEME_PKCS1, "SHA512", nullptr, 0},
    {"PS256", "RSA", SCHEME_PSS, "SHA256", nullptr, 0},
    {"PS384", "RSA", SCHEME_PSS, "SHA384", nullptr, 0},
    {"PS512", "RSA", SCHEME_PSS, "SHA512", nullptr, 0},
    {"ES256", "EC", SCHEME_ECDSA, "SHA256", "P-256", 32},
    {"ES384", "EC", SCHEME_ECDSA, "SHA384", "P-384", 48},
    {"ES512", "EC", SCHEME_ECDSA, "SHA512", "P-521", 66},
    {"EdDSA", "OKP", SCHEME_EDDSA, nullptr, "Ed25519", 32},
    {"EdDSA", "OKP", SCHEME_EDDSA, nullptr, "Ed448", 57},
    {"Ed25519", "OKP", SCHEME_EDDSA, nullptr, "Ed25519", 32},
    {"Ed448", "OKP", SCHEME_EDDSA, nullptr, "Ed448", 57},
};

/* ---- what a key is meant for ---- */

bool issuer_algorithm_is_known(const char *algorithm)
{
    for (size_t i = 0; i < N_ELEMENTS(algorithms); i++)
        if (strcmp(algorithms[i].name, algorithm) == 0)
            return true;
    return false;
}

static bool has_text(const json_t *key, const char *name, const char *value)
{
    return strcmp(json_text(key, name), value) == 0;
}

static bool is_absent_or(const json_t *key, const char *name, const char *value)
{
    return json_object_get(key, name) == nullptr || has_text(key, name, value);
}

/* The first row that the key allows, among those with this name or else among all. NULL: none. */
static const struct algorithm *algorithm_of(const json_t *key, const char *name)
{
    for (size_t i = 0; i < N_ELEMENTS(algorithms); i++) {
        const struct algorithm *row = &algorithms[i];
        if ((name == nullptr || strcmp(row->name, name) == 0) && has_text(key, "kty", row->type) &&
            is_absent_or(key, "alg", row->name) &&
            (row->curve == nullptr || has_text(key, "crv", row->curve)))
            return row;
    }
    return nullptr;
}

bool issuer_key_fits(const json_t *key, const char *algorithm)
{
    return algorithm_of(key, algorithm) != nullptr;
}

/* RFC 7517, 4.2 and 4.3. A SPIFFE bundle marks its keys for tokens with "jwt-svid". */
static bool is_for_signatures(const json_t *key)
{
    const json_t *operations = json_object_get(key, "key_ops");
    bool may_verify = operations == nullptr;

    for (size_t i = 0; i < json_array_size(operations); i++)
        may_verify |= span_eq(json_span(json_array_get(operations, i)), span_of_text("verify"));
    return may_verify && (is_absent_or(key, "use", "sig") || has_text(key, "use", "jwt-svid"));
}

/* ---- a key's numbers ---- */

struct number {
    uint8_t bytes[MODULUS_BYTES_MAX + 1]; /* some issuers put a zero byte in front */
    size_t size;                          /* 0: it is missing, malformed or too long */
};

static struct number number_of(const json_t *key, const char *name)
{
    const char *text = json_text(key, name);
    struct number number;

    if (sodium_base642bin(number.bytes, sizeof(number.bytes), text, strlen(text), "=", &number.size,
                          nullptr, sodium_base64_VARIANT_URLSAFE_NO_PADDING) != 0)
        number.size = 0;
    return number;
}

/* nullptr: it has fewer bits, or without its leading zeros more bytes. */
static BIGNUM *integer_of(const json_t *key, const char *name, size_t bits_min, size_t size_max)
{
    const struct number number = number_of(key, name);
    BIGNUM *integer = BN_bin2bn(number.bytes, (int)number.size, nullptr);

    MUST(integer != nullptr);
    if ((size_t)BN_num_bits(integer) >= bits_min && (size_t)BN_num_bytes(integer) <= size_max)
        return integer;
    BN_free(integer);
    return nullptr;
}

/* Frees the builder. nullptr, here and below: it is no usable key. */
static EVP_PKEY *import(const char *type, OSSL_PARAM_BLD *builder)
{
    EVP_PKEY_CTX *context = EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr);
    OSSL_PARAM *parameters = OSSL_PARAM_BLD_to_param(builder);
    EVP_PKEY *public = nullptr;

    MUST(parameters != nullptr && EVP_PKEY_fromdata_init(context) == 1);
    (void)EVP_PKEY_fromdata(context, &public, EVP_PKEY_PUBLIC_KEY, parameters);
    OSSL_PARAM_free(parameters);
    OSSL_PARAM_BLD_free(builder);
    EVP_PKEY_CTX_free(context);
    return public;
}

static EVP_PKEY *open_rsa(const json_t *key)
{
    BIGNUM *modulus = integer_of(key, "n", MODULUS_BITS_MIN, MODULUS_BYTES_MAX);
    BIGNUM *exponent = integer_of(key, "e", 1, EXPONENT_BYTES_MAX);
    EVP_PKEY *public = nullptr;

    if (modulus != nullptr && exponent != nullptr && !BN_is_one(exponent)) {
        OSSL_PARAM_BLD *builder = OSSL_PARAM_BLD_new();
        MUST(builder != nullptr &&
             OSSL_PARAM_BLD_push_BN(builder, OSSL_PKEY_PARAM_RSA_N, modulus) &&
             OSSL_PARAM_BLD_push_BN(builder, OSSL_PKEY_PARAM_RSA_E, exponent));
        public = import("RSA", builder);
    }
    BN_free(modulus);
    BN_free(exponent);
    return public;
}

/* Some issuers leave out a coordinate's leading zeros. OpenSSL refuses a point off the curve. */
static EVP_PKEY *open_ec(const json_t *key, const struct algorithm *algorithm)
{
    const size_t size = algorithm->coordinate_bytes;
    BIGNUM *x = integer_of(key, "x", 1, size), *y = integer_of(key, "y", 1, size);
    uint8_t point[1 + 2 * COORDINATE_BYTES_MAX] = {POINT_CONVERSION_UNCOMPRESSED};
    EVP_PKEY *public = nullptr;

    if (x != nullptr && y != nullptr) {
        OSSL_PARAM_BLD *builder = OSSL_PARAM_BLD_new();
        (void)BN_bn2binpad(x, point + 1, (int)size);
        (void)BN_bn2binpad(y, point + 1 + size, (int)size);
        MUST(builder != nullptr &&
             OSSL_PARAM_BLD_push_utf8_string(builder, OSSL_PKEY_PARAM_GROUP_NAME, algorithm->curve,
                                             0) &&
             OSSL_PARAM_BLD_push_octet_string(builder, OSSL_PKEY_PARAM_PUB_KEY, point,
                                              1 + 2 * size));
        public = import("EC", builder);
    }
    BN_free(x);
    BN_free(y);
    return public;
}

static EVP_PKEY *open_key(const json_t *key, const struct algorithm *algorithm)
{
    if (algorithm->scheme == SCHEME_EDDSA) {
        const struct number x = number_of(key, "x");
        return EVP_PKEY_new_raw_public_key_ex(nullptr, algorithm->curve, nullptr, x.bytes, x.size);
    }
    return algorithm->scheme == SCHEME_ECDSA ? open_ec(key, algorithm) : open_rsa(key);
}

/* ---- key sets ---- */

static bool is_usable(const json_t *key)
{
    const struct algorithm *algorithm = algorithm_of(key, nullptr);
    EVP_PKEY *public = algorithm != nullptr ? open_key(key, algorithm) : nullptr;
    const bool is_open = public != nullptr;

    EVP_PKEY_free(public);
    ERR_clear_error();
    return is_open && is_for_signatures(key);
}

/* The result is saved in a file that everybody may read. */
static json_t *public_part(const json_t *key)
{
    static const char *const names[] = {"kty", "kid", "alg", "n", "e", "crv", "x", "y"};
    json_t *part = json_object();

    for (size_t i = 0; i < N_ELEMENTS(names); i++)
        (void)json_object_set(part, names[i], json_object_get(key, names[i])); /* if it has it */
    return part;
}

json_t *issuer_keys_of(const json_t *set)
{
    const json_t *listed = json_object_get(set, "keys");

    if (!json_is_array(listed) || json_array_size(listed) > ISSUER_KEYS_MAX)
        return nullptr;
    json_t *keys = json_array();
    for (size_t i = 0; i < json_array_size(listed); i++)
        if (is_usable(json_array_get(listed, i)))
            (void)json_array_append_new(keys, public_part(json_array_get(listed, i)));
    return keys;
}

/* ---- signatures ---- */

static bool verifies(EVP_PKEY *public, const struct algorithm *algorithm, struct span text,
                     struct span signature)
{
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    EVP_PKEY_CTX *options = nullptr;

    MUST(context != nullptr);
    if (EVP_DigestVerifyInit_ex(context, &options, algorithm->digest, nullptr, nullptr, public,
                                nullptr) != 1) {
        EVP_MD_CTX_free(context);
        return false;
    }
    if (algorithm->scheme == SCHEME_PSS) /* RFC 7518, 3.5: the salt is as long as the digest */
        MUST(EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING) > 0 &&
             EVP_PKEY_CTX_set_rsa_pss_saltlen(options, RSA_PSS_SALTLEN_DIGEST) > 0);
    const int result =
        EVP_DigestVerify(context, signature.data, signature.size, text.data, text.size);
    EVP_MD_CTX_free(context);
    return result == 1;
}

/* A token has the two numbers side by side (RFC 7518, 3.4), and OpenSSL takes them in DER. */
static bool verifies_ecdsa(EVP_PKEY *public, const struct algorithm *algorithm, struct span text,
                           struct span signature)
{
    const size_t half = algorithm->coordinate_bytes;
    uint8_t *der = nullptr;

    if (signature.size != 2 * half)
        return false;
    ECDSA_SIG *pair = ECDSA_SIG_new();
    MUST(pair != nullptr &&
         ECDSA_SIG_set0(pair, BN_bin2bn(signature.data, (int)half, nullptr),
                        BN_bin2bn(signature.data + half, (int)half, nullptr)) == 1);
    const int size = i2d_ECDSA_SIG(pair, &der);
    MUST(size > 0);
    const bool is_signed = verifies(public, algorithm, text, span_of(der, (size_t)size));
    OPENSSL_free(der);
    ECDSA_SIG_free(pair);
    return is_signed;
}

bool issuer_key_verifies(const json_t *key, const char *algorithm, struct span text,
                         struct span signature)
{
    const struct algorithm *row = algorithm_of(key, algorithm);
    EVP_PKEY *public = row != nullptr ? open_key(key, row) : nullptr;
    const bool is_signed =
        public != nullptr &&
        (row->scheme == SCHEME_ECDSA ? verifies_ecdsa : verifies)(public, row, text, signature);

    EVP_PKEY_free(public);
    ERR_clear_error();
    return is_signed;
}
