#include "tests/bench/floor_node.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"

constexpr unsigned RECORD_BYTES = 1500; /* our safety record with one certificate */
constexpr unsigned JOURNAL_BYTES = 16u << 20;

[[noreturn]] void floor_die(const char *what, const char *why)
{
    (void)fprintf(stderr, "floor: %s: %s\n", what, why);
    exit(1);
}

void floor_make_keys(struct node *node)
{
    for (uint32_t i = 0; i <= NODES; i++) {
        uint8_t seed[crypto_sign_SEEDBYTES] = {(uint8_t)(i + 1)};
        MUST(crypto_sign_seed_keypair(node->keys[i].public, node->keys[i].secret, seed) == 0);
    }
}

/* ---- durable ---- */

/* The file is written once in advance, so that a sync has no sizes or extents to change. That is
 * done page by page, because Linux caches a large write in large pieces, which are dearer to sync.
 */
void floor_open_journal(struct node *node)
{
    static const uint8_t page[4096];

    node->journal = open(node->options.dir, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    bool is_written = node->journal >= 0;
    for (size_t at = 0; is_written && at < JOURNAL_BYTES; at += sizeof(page))
        is_written = write(node->journal, page, sizeof(page)) == sizeof(page);
    if (!is_written || fdatasync(node->journal) != 0)
        floor_die(node->options.dir, strerror(errno));
}

void floor_persist(struct node *node, const void *block, size_t size)
{
    uint8_t record[RECORD_BYTES] = {0};
    struct iovec parts[] = {{record, sizeof(record)}, {(void *)(uintptr_t)block, size}};
    ssize_t whole = (ssize_t)(sizeof(record) + size);

    if (node->at + whole > (off_t)JOURNAL_BYTES)
        node->at = 0;
    if (pwritev(node->journal, parts, 2, node->at) != whole || fdatasync(node->journal) != 0)
        floor_die("journal", strerror(errno));
    node->at += whole;
}

/* ---- signatures ---- */

void floor_sign_seq(const struct node *node, uint64_t seq, char what, uint8_t out[64])
{
    uint8_t statement[64] = {(uint8_t)what};

    memcpy(statement + 8, &seq, sizeof(seq));
    MUST(crypto_sign_detached(out, nullptr, statement, sizeof(statement),
                              node->keys[node->self].secret) == 0);
}

void floor_check_seq(const struct node *node, uint32_t signer, uint64_t seq, char what,
                     const uint8_t sig[64])
{
    uint8_t statement[64] = {(uint8_t)what};

    memcpy(statement + 8, &seq, sizeof(seq));
    if (crypto_sign_verify_detached(sig, statement, sizeof(statement), node->keys[signer].public) !=
        0)
        floor_die("signature", "bad");
}

void floor_check_bundles(const struct node *node, const uint8_t *bundles, uint32_t n,
                         uint32_t bytes)
{
    for (uint32_t i = 0; i < n; i++) {
        const uint8_t *bundle = bundles + (size_t)i * bytes;
        struct hash id = hash_bytes(span_of(bundle + 64, bytes - 64));
        if (crypto_sign_verify_detached(bundle, id.b, sizeof(id.b), node->keys[NODES].public) != 0)
            floor_die("bundle", "bad signature");
    }
}

uint8_t *floor_make_pool(const struct node *node, uint32_t bytes)
{
    uint8_t *pool = mem_new(POOL_BUNDLES, bytes);

    for (uint32_t i = 0; i < POOL_BUNDLES; i++) {
        uint8_t *bundle = pool + (size_t)i * bytes;
        memcpy(bundle + 64, &i, sizeof(i));
        struct hash id = hash_bytes(span_of(bundle + 64, bytes - 64));
        MUST(crypto_sign_detached(bundle, nullptr, id.b, sizeof(id.b), node->keys[NODES].secret) ==
             0);
    }
    return pool;
}
