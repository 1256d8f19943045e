#include "common/platform/keys/encrypted_key.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <sodium.h>

/* One guess costs 16 MiB and, on a processor of today, a tenth of a second or two. More memory
 * than 32 MiB is refused by the programs that read the file. */
constexpr unsigned SCRYPT_N = 16384;
constexpr unsigned SCRYPT_R = 8;
constexpr unsigned SCRYPT_P = 5;

constexpr int CIPHERTEXT_BYTES_MAX = 4096;

bool encrypted_key_is(struct span text)
{
    return pem_count(text, PEM_ENCRYPTED) > 0;
}

/* ---- writing ---- */

static X509_SIG *encrypt(const struct pkcs8_key *key, struct span passphrase)
{
    uint8_t der[PKCS8_DER_BYTES];
    const uint8_t *at = der;

    pkcs8_der_encode(key, der);
    PKCS8_PRIV_KEY_INFO *info = d2i_PKCS8_PRIV_KEY_INFO(nullptr, &at, sizeof(der));
    X509_ALGOR *algorithm =
        PKCS5_pbe2_set_scrypt(EVP_aes_256_cbc(), nullptr, 0, nullptr, SCRYPT_N, SCRYPT_R, SCRYPT_P);
    X509_SIG *sealed = nullptr;
    if (info != nullptr && algorithm != nullptr)
        sealed =
            PKCS8_set0_pbe((const char *)passphrase.data, (int)passphrase.size, info, algorithm);
    if (sealed == nullptr) /* else it has become a part of that */
        X509_ALGOR_free(algorithm);
    PKCS8_PRIV_KEY_INFO_free(info);
    sodium_memzero(der, sizeof(der));
    return sealed;
}

size_t encrypted_key_write(const struct pkcs8_key *key, struct span passphrase,
                           char out[ENCRYPTED_PEM_BYTES_MAX])
{
    X509_SIG *sealed = encrypt(key, passphrase);
    BIO *text = BIO_new(BIO_s_mem());
    int size = 0;

    if (sealed != nullptr && text != nullptr && PEM_write_bio_PKCS8(text, sealed) == 1)
        size = BIO_read(text, out, ENCRYPTED_PEM_BYTES_MAX);
    (void)BIO_free(text);
    X509_SIG_free(sealed);
    ERR_clear_error();
    return size > 0 && (size_t)size < ENCRYPTED_PEM_BYTES_MAX ? (size_t)size : 0;
}

/* ---- reading ---- */

/* A wrong passphrase shows in the padding; one in 256 of them happens to leave a good one. */
static enum encrypted_key_verdict judge(const uint8_t *der, int size, struct pkcs8_key *ret_key)
{
    const uint8_t *at = der;

    if (size == (int)PKCS8_DER_BYTES && pkcs8_der_decode(der, ret_key))
        return ENCRYPTED_KEY_OK;
    PKCS8_PRIV_KEY_INFO *info = d2i_PKCS8_PRIV_KEY_INFO(nullptr, &at, size);
    bool is_key = info != nullptr;
    PKCS8_PRIV_KEY_INFO_free(info);
    return is_key ? ENCRYPTED_KEY_OTHER : ENCRYPTED_KEY_WRONG_PASSPHRASE;
}

static enum encrypted_key_verdict decrypt(const X509_SIG *sealed, struct span passphrase,
                                          EVP_CIPHER_CTX *cipher, struct pkcs8_key *ret_key)
{
    const X509_ALGOR *algorithm;
    const ASN1_OCTET_STRING *ciphertext;
    uint8_t der[CIPHERTEXT_BYTES_MAX + EVP_MAX_BLOCK_LENGTH];
    int size = 0, rest = 0;

    X509_SIG_get0(sealed, &algorithm, &ciphertext);
    if (ASN1_STRING_length(ciphertext) > CIPHERTEXT_BYTES_MAX)
        return ENCRYPTED_KEY_DAMAGED;
    if (EVP_PBE_CipherInit(algorithm->algorithm, (const char *)passphrase.data,
                           (int)passphrase.size, algorithm->parameter, cipher, 0) != 1)
        return ENCRYPTED_KEY_CIPHER_UNKNOWN;
    bool is_padded = EVP_DecryptUpdate(cipher, der, &size, ASN1_STRING_get0_data(ciphertext),
                                       ASN1_STRING_length(ciphertext)) == 1 &&
                     EVP_DecryptFinal_ex(cipher, der + size, &rest) == 1;
    enum encrypted_key_verdict verdict =
        is_padded ? judge(der, size + rest, ret_key) : ENCRYPTED_KEY_WRONG_PASSPHRASE;
    sodium_memzero(der, sizeof(der));
    return verdict;
}

enum encrypted_key_verdict encrypted_key_read(struct span text, struct span passphrase,
                                              struct pkcs8_key *ret_key)
{
    uint8_t der[CIPHERTEXT_BYTES_MAX];
    const uint8_t *at = der;
    size_t size = pem_decode(text, PEM_ENCRYPTED, der, sizeof(der));
    X509_SIG *sealed = d2i_X509_SIG(nullptr, &at, (long)size);
    EVP_CIPHER_CTX *cipher = EVP_CIPHER_CTX_new();
    enum encrypted_key_verdict verdict = ENCRYPTED_KEY_DAMAGED;

    if (sealed != nullptr && cipher != nullptr)
        verdict = decrypt(sealed, passphrase, cipher, ret_key);
    EVP_CIPHER_CTX_free(cipher); /* wipes it */
    X509_SIG_free(sealed);
    ERR_clear_error();
    return verdict;
}
