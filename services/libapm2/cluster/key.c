/* An actor's key: reading it, and signing with its secret or through another program. */
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/keys/key_content.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/event/reader.h"
#include "services/libapm2/cluster/cluster.h"

bool apm2_key_read(const char *pem_path, struct apm2_key **ret_key,
                   struct apm2_error_detail *ret_detail)
{
    return apm2_key_open(pem_path, nullptr, ret_key, ret_detail);
}

bool apm2_key_open(const char *pem_path, const char *passphrase, struct apm2_key **ret_key,
                   struct apm2_error_detail *ret_detail)
{
    struct error_detail detail = {""};
    struct passphrase given = {""};
    if (passphrase != nullptr &&
        snprintf(given.text, sizeof(given.text), "%s", passphrase) >= (int)sizeof(given.text))
        return apm2_fail(ret_detail, APM_ERR_BAD_INPUT, "the passphrase is too long");
    if (sodium_init() < 0)
        return apm2_fail(ret_detail, APM_ERR_FAILED, "cannot initialise libsodium");
    struct apm2_key *key = mem_new(1, sizeof(*key));
    struct key_content content;
    enum apm_err err = key_content_read(pem_path, PRIVATE_FILE_PROVIDED, &content, &detail);
    if (err == APM_OK)
        err = key_content_open(pem_path, &content, passphrase != nullptr ? &given : nullptr,
                               &key->pair, &detail);
    sodium_memzero(&content, sizeof(content));
    passphrase_wipe(&given);
    if (err != APM_OK) {
        free(key);
        return cluster_fail_to_read(ret_detail, err, detail.text);
    }
    *ret_key = key;
    return true;
}

void apm2_key_close(struct apm2_key **key)
{
    if (*key == nullptr)
        return;
    key_wipe(*key);
    free(*key);
    *key = nullptr;
}

const uint8_t *apm2_key_public(const struct apm2_key *key)
{
    return key->pair.public_key.b;
}

struct apm2_key *apm2_key_copy(const struct apm2_key *key)
{
    return memcpy(mem_new(1, sizeof(*key)), key, sizeof(*key));
}

struct apm2_key *apm2_key_of_secret(const uint8_t *secret)
{
    struct apm2_key *key = mem_new(1, sizeof(*key));

    memcpy(key->pair.secret, secret, sizeof(key->pair.secret));
    MUST(crypto_sign_ed25519_sk_to_pk(key->pair.public_key.b, secret) == 0);
    return key;
}

bool key_sign(const struct apm2_key *key, struct span statement, struct sig *ret_sig,
              struct apm2_error_detail *ret_detail)
{
    if (key->signer != nullptr)
        return key->signer(key->pair.public_key.b, statement.data, statement.size, ret_sig->b,
                           ret_detail);
    MUST(crypto_sign_detached(ret_sig->b, nullptr, statement.data, statement.size,
                              key->pair.secret) == 0);
    return true;
}

static bool sign_connection(const struct apm2_key *key, const struct hash *chain,
                            const struct curve_key *connection, struct sig *ret_proof,
                            struct apm2_error_detail *ret_detail)
{
    uint8_t statement[READER_BYTES];
    struct key subject;

    memcpy(subject.b, connection->b, sizeof(subject.b));
    reader_statement(chain, &subject, statement);
    return key_sign(key, span_of(statement, sizeof(statement)), ret_proof, ret_detail);
}

bool apm2_key_of_signer(const struct apm2_cluster *cluster, const uint8_t *public_key,
                        apm2_signer *signer, struct apm2_key **ret_key,
                        struct apm2_error_detail *ret_detail)
{
    struct apm2_key key = {.signer = signer};

    memcpy(key.pair.public_key.b, public_key, sizeof(struct key));
    curve_pair_new(&key.connection);
    const bool is_signed = sign_connection(&key, &cluster->genesis->chain,
                                           &key.connection.public_key, &key.proof, ret_detail);
    if (is_signed)
        *ret_key = apm2_key_copy(&key);
    key_wipe(&key);
    return is_signed;
}

const struct curve_pair *key_connection_pair(const struct apm2_key *key)
{
    return key != nullptr && key->signer != nullptr ? &key->connection : nullptr;
}

struct sig key_sign_in(const struct apm2_key *key, const struct hash *chain,
                       const struct curve_key *connection)
{
    struct sig proof = key->proof;

    if (key->signer == nullptr)
        MUST(sign_connection(key, chain, connection, &proof, nullptr));
    return proof;
}

void key_wipe(struct apm2_key *key)
{
    sign_pair_wipe(&key->pair);
    curve_pair_wipe(&key->connection);
}
