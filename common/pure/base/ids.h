/*
 * ids - the small values that everything uses: hashes, keys, signatures, ranks.
 *
 * Pure, all inline. Byte order in memory is the byte order on the wire.
 */
#ifndef APM2_IDS_H
#define APM2_IDS_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

#define N_ELEMENTS(array) (sizeof(array) / sizeof((array)[0]))

/* For a large buffer of which little is used, and nothing read before it is written. The compiler
 * clears all others when a function begins. */
#define UNCLEARED __attribute__((uninitialized))

struct hash { /* BLAKE2b-256 */
    uint8_t b[32];
};

struct key { /* ed25519 public key */
    uint8_t b[32];
};

struct sig { /* ed25519 signature */
    uint8_t b[64];
};

/* Borrowed bytes: whoever made the span owns them. */
struct span {
    const uint8_t *data;
    size_t size;
};

/* A term of an epoch: the time for which one validator leads (MODEL 2). */
struct term {
    uint64_t epoch;
    uint64_t term;
};

/* The position of a block, compared field by field in this order (MODEL 2). */
struct rank {
    uint64_t epoch;
    uint64_t term;
    uint64_t seq;
};

static inline bool hash_eq(const struct hash *a, const struct hash *b)
{
    return memcmp(a->b, b->b, sizeof(a->b)) == 0;
}

static inline bool hash_is_zero(const struct hash *hash)
{
    static const struct hash zero = {{0}};
    return hash_eq(hash, &zero);
}

static inline bool key_eq(const struct key *a, const struct key *b)
{
    return memcmp(a->b, b->b, sizeof(a->b)) == 0;
}

/* Nobody's key: stands for "none". */
static inline bool key_is_zero(const struct key *key)
{
    static const struct key zero = {{0}};
    return key_eq(key, &zero);
}

static inline int u64_cmp(uint64_t a, uint64_t b)
{
    return (a > b) - (a < b);
}

static inline uint64_t min_u64(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static inline uint64_t max_u64(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/* The difference, or 0 where it would be negative. */
static inline uint64_t minus_u64(uint64_t a, uint64_t b)
{
    return a > b ? a - b : 0;
}

/* A set of up to 64 things, such as validators, has one bit for each. */
static inline uint64_t bit_u64(uint32_t place)
{
    return UINT64_C(1) << place;
}

static inline uint32_t count_bits(uint64_t bits)
{
    return (uint32_t)__builtin_popcountll(bits);
}

/* Eight bytes, the most significant first. Hashes, signatures and files take numbers in this form.
 */
static inline void u64_to_bytes(uint8_t out[8], uint64_t value)
{
    for (unsigned i = 0; i < 8; i++)
        out[i] = (uint8_t)(value >> (56 - 8 * i));
}

static inline uint64_t u64_of_bytes(const uint8_t bytes[8])
{
    uint64_t value = 0;

    for (unsigned i = 0; i < 8; i++)
        value = value << 8 | bytes[i];
    return value;
}

static inline int term_cmp(struct term a, struct term b)
{
    int by_epoch = u64_cmp(a.epoch, b.epoch);
    return by_epoch != 0 ? by_epoch : u64_cmp(a.term, b.term);
}

static inline struct term rank_term(struct rank rank)
{
    return (struct term){rank.epoch, rank.term};
}

static inline int rank_cmp(struct rank a, struct rank b)
{
    int by_term = term_cmp(rank_term(a), rank_term(b));
    return by_term != 0 ? by_term : u64_cmp(a.seq, b.seq);
}

static inline bool rank_eq(struct rank a, struct rank b)
{
    return rank_cmp(a, b) == 0;
}

static inline struct span span_of(const void *data, size_t size)
{
    return (struct span){(const uint8_t *)data, size};
}

/* Without its final zero. */
static inline struct span span_of_text(const char *text)
{
    return span_of(text, strlen(text));
}

static inline struct span hash_span(const struct hash *hash)
{
    return span_of(hash->b, sizeof(hash->b));
}

static inline bool span_eq(struct span a, struct span b)
{
    return a.size == b.size && (a.size == 0 || memcmp(a.data, b.data, a.size) == 0);
}

static inline bool span_is_text(struct span span, const char *text)
{
    return span_eq(span, span_of_text(text));
}

static inline bool span_begins_with(struct span span, struct span prefix)
{
    return span.size >= prefix.size && span_eq(span_of(span.data, prefix.size), prefix);
}

static inline bool span_begins_with_text(struct span span, const char *prefix)
{
    return span_begins_with(span, span_of_text(prefix));
}

/* Bytewise, and a prefix comes before what it begins. This is the order of names and keys. */
static inline int span_cmp(struct span a, struct span b)
{
    size_t size = a.size < b.size ? a.size : b.size;
    int order = size > 0 ? memcmp(a.data, b.data, size) : 0;

    return order != 0 ? order : u64_cmp(a.size, b.size);
}

/* Hash number `i` of those that stand one after another in the span. */
static inline struct hash hashes_at(struct span hashes, uint64_t i)
{
    struct hash hash;

    memcpy(hash.b, hashes.data + i * sizeof(hash), sizeof(hash));
    return hash;
}

/* False, and nothing is written: it is empty, does not fit, or holds a zero byte. */
static inline bool span_to_text(struct span span, char *ret_text, size_t capacity)
{
    if (span.size == 0 || span.size >= capacity || memchr(span.data, 0, span.size) != nullptr)
        return false;
    memcpy(ret_text, span.data, span.size);
    ret_text[span.size] = 0;
    return true;
}

#endif
