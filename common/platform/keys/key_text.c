#include "common/platform/keys/key_text.h"

#include <openssl/err.h>
#include <openssl/x509.h>
#include <sodium.h>

#include "common/pure/base/ssh_key.h"
#include "common/pure/base/text.h"

constexpr unsigned DER_BYTES_MAX = 8192;
#define MAKE_ONE "; make an ed25519 key with: apm2 key new --output FILE"

/* SEQUENCE { SEQUENCE { OID 1.3.101.112 }, BIT STRING { 32 bytes } } */
static const uint8_t public_prefix[] = {0x30, 0x2a, 0x30, 0x05, 0x06, 0x03,
                                        0x2b, 0x65, 0x70, 0x03, 0x21, 0x00};
#define PUBLIC_DER_BYTES (sizeof(public_prefix) + sizeof(struct key))

bool key_text_has_secret(struct span text)
{
    return pem_count(text, PEM_PRIVATE) + pem_count(text, PEM_ENCRYPTED) > 0;
}

bool key_text_is_ssh(struct span text)
{
    return !key_text_has_secret(text) && pem_count(text, PEM_PUBLIC) == 0 && ssh_key_is_in(text);
}

bool key_text_read_public(struct span text, struct key *ret_key)
{
    uint8_t der[PUBLIC_DER_BYTES];

    if (key_text_is_ssh(text))
        return ssh_key_read(text, ret_key) == SSH_KEY_OK;
    if (pem_count(text, PEM_PUBLIC) != 1 ||
        pem_decode(text, PEM_PUBLIC, der, sizeof(der)) != sizeof(der) ||
        memcmp(der, public_prefix, sizeof(public_prefix)) != 0)
        return false;
    memcpy(ret_key->b, der + sizeof(public_prefix), sizeof(ret_key->b));
    return true;
}

size_t key_text_write_public(const struct key *key, char out[PEM_SHORT_BYTES_MAX])
{
    uint8_t der[PUBLIC_DER_BYTES];

    memcpy(der, public_prefix, sizeof(public_prefix));
    memcpy(der + sizeof(public_prefix), key->b, sizeof(key->b));
    return pem_encode(span_of(der, sizeof(der)), PEM_PUBLIC, out);
}

/* Is the block a well-formed key of any algorithm? */
static bool is_some_key(struct span text, bool is_private)
{
    uint8_t der[DER_BYTES_MAX];
    const uint8_t *at = der;
    long size = (long)pem_decode(text, is_private ? PEM_PRIVATE : PEM_PUBLIC, der, sizeof(der));
    PKCS8_PRIV_KEY_INFO *secret =
        is_private ? d2i_PKCS8_PRIV_KEY_INFO(nullptr, &at, size) : nullptr;
    X509_PUBKEY *public = is_private ? nullptr : d2i_X509_PUBKEY(nullptr, &at, size);
    bool is_key = (secret != nullptr || public != nullptr) && at == der + size;

    PKCS8_PRIV_KEY_INFO_free(secret);
    X509_PUBKEY_free(public);
    ERR_clear_error();
    sodium_memzero(der, sizeof(der));
    return is_key;
}

static const char *ssh_flaw(struct span text)
{
    struct key key;
    const enum ssh_key_verdict verdict = ssh_key_read(text, &key);

    if (verdict != SSH_KEY_OK)
        return ssh_key_flaw(verdict);
    return "is an OpenSSH public key, but only the apm2 command signs through ssh-agent" MAKE_ONE;
}

const char *key_text_flaw(struct span text)
{
    const uint32_t n_private = pem_count(text, PEM_PRIVATE), n_public = pem_count(text, PEM_PUBLIC);
    struct key key;

    if (text.size == 0)
        return "is empty; restore the key from a backup";
    if (key_text_is_ssh(text))
        return ssh_flaw(text);
    if (n_private > 1 || (n_private == 0 && n_public > 1))
        return "holds several keys; put each into a file of its own";
    if (n_private == 1)
        return is_some_key(text, true) ? "neither an ed25519 nor an X25519 key" MAKE_ONE
                                       : "the key is cut off or damaged; restore it from a backup";
    if (key_text_read_public(text, &key))
        return "is a public key, which cannot sign; name the file of the private key";
    if (n_public == 1)
        return is_some_key(text, false)
                   ? "is a public key, but not an ed25519 key" MAKE_ONE
                   : "the public key is cut off or damaged; its owner prints it again with: apm2 "
                     "key public FILE";
    if (pem_count(text, "OPENSSH PRIVATE KEY") > 0)
        return "is an OpenSSH private key; add it to ssh-agent with `ssh-add FILE`, and give the "
               "apm2 command its .pub file";
    if (text_first_bad_line(text) != 0)
        return "is not UTF-8 text; save the file as UTF-8, with the key as PEM";
    return "not a PKCS#8 PEM key: it has no line -----BEGIN PRIVATE KEY----- or -----BEGIN PUBLIC "
           "KEY-----" MAKE_ONE;
}
