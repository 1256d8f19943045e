/*
 * key_tables - a bounded cache of the tables that make signature checks cheap.
 *
 * Pinned keys always have a large table. Any other key earns a small one with a few valid
 * signatures, and a large one with many more. Each size has a tier of places. When all of them are
 * taken, a key replaces only a table that had no valid signature while it earned its own, so more
 * busy keys than places do not push one another out. Invalid signatures change nothing.
 *
 * All functions but init and release may be called from any thread. Only key_tables_pin ever waits.
 * Memory: 6 or 132 kB a table, and 393 kB with the first. Without memory, a key gets no table.
 */
#ifndef APM2_KEY_TABLES_H
#define APM2_KEY_TABLES_H

#include <pthread.h>
#include <stdatomic.h>

#include "common/pure/ed25519/ed25519.h"

#define KEY_TABLES_SMALL_MAX 1024u
#define KEY_TABLES_LARGE_MAX 96u
/* A key that is thrown away as soon as it has a table must not make its checks half again as dear.
 */
#define KEY_TABLES_SMALL_EARNED 3u
/* With the small table. A large one costs as much as it saves in about a hundred checks. */
#define KEY_TABLES_LARGE_EARNED 128u

#define KEY_TABLES_BUCKETS 1024u
#define KEY_TABLES_WAYS 4u

struct key_tables_config {
    enum field_path path;
    uint32_t n_places[ED25519_SIZES]; /* each at most KEY_TABLES_SMALL_MAX */
    uint8_t seed[16]; /* secret, so that nobody can aim keys at another key's bucket */
};

#define KEY_PLACE_REWRITING (1u << 31)

struct key_place {
    alignas(64) atomic_uint users; /* readers, plus KEY_PLACE_REWRITING */
    _Atomic uint64_t used_at;      /* the clock at its last valid signature */
    struct ed25519_table *table;
    bool is_pinned; /* under the lock */
};

/* A key without a table in this tier, and the valid signatures that speak for it. */
struct key_candidate {
    uint64_t hash;
    uint64_t since; /* the clock at the first of them */
    uint32_t count;
};

struct key_tier {
    struct key_place places[KEY_TABLES_SMALL_MAX];
    _Atomic uint32_t tags[KEY_TABLES_SMALL_MAX]; /* the first bytes of each place's key */
    _Atomic uint32_t n_tables;                   /* the places before this one have a table */
    _Atomic uint64_t clock; /* counts the valid signatures that were credited here */
    enum ed25519_size size;
    struct key_candidate candidates[KEY_TABLES_BUCKETS][KEY_TABLES_WAYS];
};

struct key_tables {
    struct key_tier tiers[ED25519_SIZES];
    struct key_tables_config config;
    struct ed25519_base *base;
    pthread_mutex_t lock; /* for the candidates, and for writing tables */
};

enum table_verdict {
    TABLE_MISSING,
    TABLE_VALID,
    TABLE_INVALID,
};

void key_tables_init(struct key_tables *tables, const struct key_tables_config *config);
void key_tables_release(struct key_tables *tables);

enum table_verdict key_tables_check(struct key_tables *tables, const struct key *key,
                                    struct span message, const struct sig *sig);

/* The key has no table, and the caller has found one of its signatures valid. */
void key_tables_credit(struct key_tables *tables, const struct key *key);

/* Builds the missing large tables of these keys. Keys of an earlier call become ordinary ones. */
void key_tables_pin(struct key_tables *tables, const struct key *keys, uint32_t n);

uint32_t key_tables_count(const struct key_tables *tables, enum ed25519_size size);

#endif
