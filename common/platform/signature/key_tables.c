#include "common/platform/signature/key_tables.h"

#include <sodium.h>
#include <stdlib.h>

#include "common/pure/base/must.h"

static_assert(sizeof((struct key_tables_config){0}.seed) == crypto_shorthash_KEYBYTES,
              "the seed is a hash's key");

static const uint32_t n_to_earn[ED25519_SIZES] = {
    [ED25519_SMALL] = KEY_TABLES_SMALL_EARNED,
    [ED25519_LARGE] = KEY_TABLES_LARGE_EARNED,
};

void key_tables_init(struct key_tables *tables, const struct key_tables_config *config)
{
    memset(tables, 0, sizeof(*tables));
    for (enum ed25519_size size = 0; size < ED25519_SIZES; size++) {
        MUST(config->n_places[size] <= KEY_TABLES_SMALL_MAX);
        tables->tiers[size].size = size;
    }
    tables->config = *config;
    MUST(pthread_mutex_init(&tables->lock, nullptr) == 0);
}

void key_tables_release(struct key_tables *tables)
{
    for (enum ed25519_size size = 0; size < ED25519_SIZES; size++)
        for (uint32_t i = 0; i < key_tables_count(tables, size); i++)
            free(tables->tiers[size].places[i].table);
    free(tables->base);
    MUST(pthread_mutex_destroy(&tables->lock) == 0);
}

uint32_t key_tables_count(const struct key_tables *tables, enum ed25519_size size)
{
    return atomic_load(&tables->tiers[size].n_tables);
}

static uint32_t tag_of(const struct key *key)
{
    uint32_t tag;

    memcpy(&tag, key->b, sizeof(tag));
    return tag;
}

/* ---- readers ---- */

/* The key's place, whose table stays as it is until leave(). nullptr: it has none. */
static struct key_place *enter(struct key_tier *tier, const struct key *key)
{
    const uint32_t n = atomic_load(&tier->n_tables), tag = tag_of(key);

    for (uint32_t i = 0; i < n; i++) {
        if (atomic_load_explicit(&tier->tags[i], memory_order_relaxed) != tag)
            continue;
        struct key_place *place = &tier->places[i];
        if (atomic_fetch_add(&place->users, 1) < KEY_PLACE_REWRITING &&
            key_eq(&place->table->key, key))
            return place;
        atomic_fetch_sub(&place->users, 1);
    }
    return nullptr;
}

static void leave(struct key_place *place)
{
    atomic_fetch_sub(&place->users, 1);
}

static void mark_used(struct key_tier *tier, struct key_place *place)
{
    atomic_store_explicit(&place->used_at, atomic_load(&tier->clock), memory_order_relaxed);
}

static enum table_verdict check(const struct key_tables *tables, struct key_tier *tier,
                                const struct key *key, struct span message, const struct sig *sig)
{
    struct key_place *place = enter(tier, key);

    if (place == nullptr)
        return TABLE_MISSING;
    bool is_valid = ed25519_verify_by_table(tables->base, place->table, message, sig);
    if (is_valid)
        mark_used(tier, place);
    leave(place);
    return is_valid ? TABLE_VALID : TABLE_INVALID;
}

/* ---- writers, which hold the lock ---- */

static struct key_place *find(struct key_tier *tier, const struct key *key)
{
    struct key_place *place = enter(tier, key);

    if (place != nullptr)
        leave(place);
    return place;
}

static bool ensure_base(struct key_tables *tables)
{
    if (tables->base != nullptr)
        return true;
    tables->base = aligned_alloc(alignof(struct ed25519_base), sizeof(*tables->base));
    if (tables->base != nullptr)
        ed25519_base_init(tables->config.path, tables->base);
    return tables->base != nullptr;
}

static struct key_place *append(struct key_tables *tables, struct key_tier *tier,
                                const struct key *key)
{
    const uint32_t at = atomic_load(&tier->n_tables);
    struct ed25519_table *table =
        aligned_alloc(alignof(struct ed25519_table), ed25519_table_bytes(tier->size));

    if (table == nullptr || !ensure_base(tables) ||
        !ed25519_table_init(tables->config.path, key, tier->size, table)) {
        free(table);
        return nullptr;
    }
    tier->places[at].table = table;
    atomic_store(&tier->tags[at], tag_of(key));
    atomic_store(&tier->n_tables, at + 1);
    return &tier->places[at];
}

/* The least recently used place without a pin or a reader, if its last use was before `since`. */
static struct key_place *idlest(struct key_tier *tier, uint64_t since)
{
    struct key_place *found = nullptr;

    for (uint32_t i = 0; i < atomic_load(&tier->n_tables); i++) {
        struct key_place *place = &tier->places[i];
        uint64_t used_at = atomic_load(&place->used_at);
        if (!place->is_pinned && used_at < since && atomic_load(&place->users) == 0) {
            found = place;
            since = used_at;
        }
    }
    return found;
}

static struct key_place *replace(struct key_tables *tables, struct key_tier *tier,
                                 const struct key *key, uint64_t since)
{
    struct key_place *place;
    unsigned nobody;

    do {
        place = idlest(tier, since);
        if (place == nullptr)
            return nullptr;
        nobody = 0;
    } while (!atomic_compare_exchange_strong(&place->users, &nobody, KEY_PLACE_REWRITING));
    bool is_built = ed25519_table_init(tables->config.path, key, tier->size, place->table);
    atomic_store(&tier->tags[place - tier->places], tag_of(&place->table->key));
    atomic_fetch_sub(&place->users, KEY_PLACE_REWRITING);
    return is_built ? place : nullptr;
}

/* The key's place, if it has or gets one. */
static struct key_place *admit(struct key_tables *tables, struct key_tier *tier,
                               const struct key *key, uint64_t since)
{
    struct key_place *place = find(tier, key);

    if (place == nullptr)
        place = atomic_load(&tier->n_tables) < tables->config.n_places[tier->size]
                    ? append(tables, tier, key)
                    : replace(tables, tier, key, since);
    if (place != nullptr)
        mark_used(tier, place);
    return place;
}

/* In a full bucket, a newcomer takes one signature from each candidate. Keys that sign often
 * outlast that, and the others make room. */
static struct key_candidate *candidate_for(const struct key_tables *tables, struct key_tier *tier,
                                           const struct key *key, uint64_t now)
{
    struct key_candidate *vacant = nullptr;
    uint64_t hash;

    (void)crypto_shorthash((uint8_t *)&hash, key->b, sizeof(key->b), tables->config.seed);
    struct key_candidate *bucket = tier->candidates[hash % KEY_TABLES_BUCKETS];
    for (unsigned i = 0; i < KEY_TABLES_WAYS; i++) {
        if (bucket[i].count == 0)
            vacant = &bucket[i];
        else if (bucket[i].hash == hash)
            return &bucket[i];
    }
    if (vacant != nullptr) {
        *vacant = (struct key_candidate){.hash = hash, .since = now};
        return vacant;
    }
    for (unsigned i = 0; i < KEY_TABLES_WAYS; i++)
        bucket[i].count--;
    return nullptr;
}

static void credit(struct key_tables *tables, struct key_tier *tier, const struct key *key)
{
    if (pthread_mutex_trylock(&tables->lock) != 0)
        return; /* a lost count only delays the table */
    struct key_candidate *candidate =
        candidate_for(tables, tier, key, atomic_fetch_add(&tier->clock, 1) + 1);
    if (candidate != nullptr && ++candidate->count == n_to_earn[tier->size]) {
        candidate->count = 0;
        (void)admit(tables, tier, key, candidate->since);
    }
    MUST(pthread_mutex_unlock(&tables->lock) == 0);
}

/* ---- both tiers ---- */

enum table_verdict key_tables_check(struct key_tables *tables, const struct key *key,
                                    struct span message, const struct sig *sig)
{
    enum table_verdict verdict = check(tables, &tables->tiers[ED25519_LARGE], key, message, sig);

    if (verdict != TABLE_MISSING)
        return verdict;
    verdict = check(tables, &tables->tiers[ED25519_SMALL], key, message, sig);
    if (verdict == TABLE_VALID)
        credit(tables, &tables->tiers[ED25519_LARGE], key);
    return verdict;
}

void key_tables_credit(struct key_tables *tables, const struct key *key)
{
    credit(tables, &tables->tiers[ED25519_SMALL], key);
}

static void pin(struct key_place *place)
{
    if (place != nullptr)
        place->is_pinned = true;
}

void key_tables_pin(struct key_tables *tables, const struct key *keys, uint32_t n)
{
    struct key_tier *tier = &tables->tiers[ED25519_LARGE];

    MUST(pthread_mutex_lock(&tables->lock) == 0);
    for (uint32_t i = 0; i < atomic_load(&tier->n_tables); i++)
        tier->places[i].is_pinned = false;
    /* Existing tables first, so that no new one replaces them. */
    for (uint32_t i = 0; i < n; i++)
        pin(find(tier, &keys[i]));
    for (uint32_t i = 0; i < n; i++)
        pin(admit(tables, tier, &keys[i], UINT64_MAX));
    MUST(pthread_mutex_unlock(&tables->lock) == 0);
}
