#include "common/platform/keys/pkcs8.h"

#include <sodium.h>

constexpr unsigned DER_PREFIX_BYTES = 16;
constexpr unsigned DER_OID_LAST = 11; /* the only byte in which the two kinds differ */

/* SEQUENCE { INTEGER 0, SEQUENCE { OID 1.3.101.x }, OCTET STRING { OCTET STRING { 32 bytes } } } */
static const uint8_t der_prefix[DER_PREFIX_BYTES] = {
    0x30, 0x2e, 0x02, 0x01, 0x00, 0x30, 0x05, 0x06, 0x03, 0x2b, 0x65, 0x00, 0x04, 0x22, 0x04, 0x20};
static const uint8_t oid_last[] = {[PKCS8_ED25519] = 0x70, [PKCS8_X25519] = 0x6e};

const char *pkcs8_kind_name(enum pkcs8_kind kind)
{
    return kind == PKCS8_ED25519 ? "ed25519" : "X25519";
}

void pkcs8_der_encode(const struct pkcs8_key *key, uint8_t out[PKCS8_DER_BYTES])
{
    memcpy(out, der_prefix, sizeof(der_prefix));
    out[DER_OID_LAST] = oid_last[key->kind];
    memcpy(out + DER_PREFIX_BYTES, key->secret, 32);
}

size_t pkcs8_encode(const struct pkcs8_key *key, char out[PKCS8_PEM_BYTES_MAX])
{
    uint8_t der[PKCS8_DER_BYTES];

    pkcs8_der_encode(key, der);
    size_t size = pem_encode(span_of(der, sizeof(der)), PEM_PRIVATE, out);
    sodium_memzero(der, sizeof(der));
    return size;
}

bool pkcs8_der_decode(const uint8_t der[PKCS8_DER_BYTES], struct pkcs8_key *ret_key)
{
    uint8_t prefix[DER_PREFIX_BYTES];
    memcpy(prefix, der_prefix, sizeof(prefix));
    for (unsigned kind = 0; kind < N_ELEMENTS(oid_last); kind++) {
        prefix[DER_OID_LAST] = oid_last[kind];
        if (memcmp(der, prefix, sizeof(prefix)) != 0)
            continue;
        memcpy(ret_key->secret, der + DER_PREFIX_BYTES, 32);
        ret_key->kind = (enum pkcs8_kind)kind;
        return true;
    }
    return false;
}

bool pkcs8_decode(struct span text, struct pkcs8_key *ret_key)
{
    uint8_t der[PKCS8_DER_BYTES];
    bool ok = pem_count(text, PEM_PRIVATE) == 1 &&
              pem_decode(text, PEM_PRIVATE, der, sizeof(der)) == sizeof(der) &&
              pkcs8_der_decode(der, ret_key);

    sodium_memzero(der, sizeof(der));
    return ok;
}
