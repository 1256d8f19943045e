#include "tests/e2e/crooked_proposal.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/pure/cert/cert.h"
#include "common/pure/merkle/merkle.h"

constexpr unsigned HOUR_MS = 3600000;
constexpr unsigned BACKDATED_MS = 5000;

/* The seed stands at the end of the key file's one record. */
static bool read_seed(const char *node, uint8_t ret_seed[crypto_sign_SEEDBYTES])
{
    const char *name = strrchr(node, '/');
    char path[600], line[256];
    uint8_t record[128];
    size_t size = 0;

    (void)snprintf(path, sizeof(path), "%s/keys%s.pem", node, name != nullptr ? name : "/");
    const char *given = getenv("CROOKED_KEY");
    FILE *file = fopen(given != nullptr ? given : path, "re");
    if (file == nullptr)
        return false;
    while (size == 0 && fgets(line, sizeof(line), file) != nullptr) {
        if (line[0] != '-')
            (void)sodium_base642bin(record, sizeof(record), line, strlen(line), "\n", &size,
                                    nullptr, sodium_base64_VARIANT_ORIGINAL);
    }
    (void)fclose(file);
    if (size < crypto_sign_SEEDBYTES)
        return false;
    memcpy(ret_seed, record + size - crypto_sign_SEEDBYTES, crypto_sign_SEEDBYTES);
    return true;
}

/* One field, which is then wrong or at least another. */
static void change(struct wire_header *header, unsigned way)
{
    uint8_t *const hashes[] = {header->prev_root.b, header->parent.b,       header->justify.b,
                               header->next_set.b,  header->payload_root.b, header->entry.b};
    uint64_t *const numbers[] = {&header->height, &header->prev_height, &header->rank.seq,
                                 &header->time_ms, &header->author};
    const unsigned n_hashes = sizeof(hashes) / sizeof(hashes[0]);
    const unsigned n_numbers = sizeof(numbers) / sizeof(numbers[0]);

    way %= n_hashes + n_numbers + 3;
    if (way < n_hashes)
        hashes[way][0] ^= 1;
    else if (way < n_hashes + n_numbers)
        ++*numbers[way - n_hashes];
    else if (way == n_hashes + n_numbers)
        header->time_ms += HOUR_MS;
    else if (way == n_hashes + n_numbers + 1)
        header->time_ms -= HOUR_MS;
    else
        header->handoff = header->author + 1; /* to itself */
}

/* A bundle that nobody has, in place of the last. */
static void hide_bundle(struct wire_header *header, struct hash *ids, size_t n)
{
    ids[n - 1].b[0] ^= 1;
    header->payload_root = merkle_root_of_hashes(ids, n);
}

/* The message with this header and these bundles, signed by the node's key. */
static size_t sign(const char *node, struct wire_proposal lie, const struct wire_header *header,
                   struct span ids, uint8_t out[CROOKED_BYTES_MAX])
{
    uint8_t seed[crypto_sign_SEEDBYTES], public_key[crypto_sign_PUBLICKEYBYTES];
    uint8_t secret_key[crypto_sign_SECRETKEYBYTES];
    uint8_t header_bytes[HEADER_BYTES_MAX], statement[STATEMENT_BYTES_MAX];
    struct hash id = header_id(header);
    size_t size = statement_proposal(&header->chain, &id, statement);

    if (!read_seed(node, seed))
        return 0;
    (void)crypto_sign_seed_keypair(public_key, secret_key, seed);
    (void)crypto_sign_detached(lie.signature.b, nullptr, statement, size, secret_key);
    lie.header = span_of(header_bytes, header_encode(header, header_bytes));
    lie.bundles = ids;
    return wire_encode(WIRE_proposal, &lie, out, CROOKED_BYTES_MAX);
}

size_t crooked_proposal(const char *node, unsigned way, const struct wire_proposal *own,
                        uint8_t out[CROOKED_BYTES_MAX])
{
    struct hash ids[BLOCK_BUNDLES_MAX];
    struct wire_proposal lie = *own;
    struct wire_header header;
    size_t n = own->bundles.size / sizeof(ids[0]);

    if (wire_decode_as(WIRE_header, own->header, &header) != WIRE_OK || n > BLOCK_BUNDLES_MAX)
        return 0;
    memcpy(ids, own->bundles.data, own->bundles.size);
    if (way % 3 == 0 && n > 0)
        hide_bundle(&header, ids, n);
    else
        change(&header, way / 3);
    return sign(node, lie, &header, span_of(ids, own->bundles.size), out);
}

size_t crooked_empty(const char *node, const struct wire_proposal *own,
                     uint8_t out[CROOKED_BYTES_MAX])
{
    struct wire_proposal lie = *own;
    struct wire_header header;

    if (wire_decode_as(WIRE_header, own->header, &header) != WIRE_OK)
        return 0;
    header.payload_root = merkle_root_of_hashes(nullptr, 0);
    header.handoff = header.author + 1;
    return sign(node, lie, &header, span_of(nullptr, 0), out);
}

size_t crooked_time(const char *node, const struct wire_proposal *own,
                    uint8_t out[CROOKED_BYTES_MAX])
{
    struct wire_proposal lie = *own;
    struct wire_header header;

    if (wire_decode_as(WIRE_header, own->header, &header) != WIRE_OK)
        return 0;
    header.time_ms -= BACKDATED_MS;
    return sign(node, lie, &header, own->bundles, out);
}

size_t crooked_certificate(const char *node, const struct wire_proposal *own,
                           uint8_t out[CROOKED_BYTES_MAX])
{
    struct wire_proposal lie = *own;
    struct wire_header header;
    uint8_t qc_bytes[QC_BYTES_MAX];
    struct qc qc;

    if (wire_decode_as(WIRE_header, own->header, &header) != WIRE_OK ||
        qc_decode(own->justify, &qc) != CERT_OK || qc.signers == 0)
        return 0;
    qc.sigs[__builtin_ctzll(qc.signers)].b[0] ^= 1;
    header.justify = qc_digest(&qc);
    lie.justify = span_of(qc_bytes, qc_encode(&qc, qc_bytes, sizeof(qc_bytes)));
    return sign(node, lie, &header, own->bundles, out);
}
