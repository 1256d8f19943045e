#include "common/pure/base/hash_many.h"

#include <sodium.h>

#include "common/pure/base/must.h"

static struct hash hash_one(struct span prefix, struct span input)
{
    UNCLEARED crypto_generichash_blake2b_state state;
    struct hash hash;

    MUST(crypto_generichash_blake2b_init(&state, nullptr, 0, sizeof(hash.b)) == 0 &&
         crypto_generichash_blake2b_update(&state, prefix.data, prefix.size) == 0 &&
         crypto_generichash_blake2b_update(&state, input.data, input.size) == 0 &&
         crypto_generichash_blake2b_final(&state, hash.b, sizeof(hash.b)) == 0);
    return hash;
}

#ifdef __x86_64__

/* BLAKE2b as in RFC 7693, with a vector wherever that has a word. */

constexpr unsigned LANES = 4;
constexpr unsigned BLOCK_BYTES = 128;
constexpr unsigned ROUNDS = 12;
/* The parameter block: a digest of 32 bytes, no key, fanout and depth 1. */
constexpr uint64_t PARAMETERS = UINT64_C(0x01010020);

#define AVX2 __attribute__((target("avx2")))
#define AVX2_INLINE static inline __attribute__((target("avx2"), always_inline))

typedef uint64_t words __attribute__((vector_size(32)));
typedef uint8_t octets __attribute__((vector_size(32)));

static_assert(HASH_MANY_PREFIX_MAX <= BLOCK_BYTES, "only the first block holds the prefix");

static const uint64_t initial[8] = {
    0x6a09e667f3bcc908, 0xbb67ae8584caa73b, 0x3c6ef372fe94f82b, 0xa54ff53a5f1d36f1,
    0x510e527fade682d1, 0x9b05688c2b3e6c1f, 0x1f83d9abfb41bd6b, 0x5be0cd19137e2179,
};

static const uint8_t schedule[10][16] = {
    {0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15},
    {14, 10, 4, 8, 9, 15, 13, 6, 1, 12, 0, 2, 11, 7, 5, 3},
    {11, 8, 12, 0, 5, 2, 15, 13, 10, 14, 3, 6, 7, 1, 9, 4},
    {7, 9, 3, 1, 13, 12, 11, 14, 2, 6, 5, 10, 4, 0, 15, 8},
    {9, 0, 5, 7, 2, 4, 10, 15, 14, 1, 11, 12, 6, 8, 3, 13},
    {2, 12, 6, 10, 0, 11, 8, 3, 4, 13, 7, 5, 15, 14, 1, 9},
    {12, 5, 1, 15, 14, 13, 4, 10, 0, 7, 6, 3, 9, 2, 8, 11},
    {13, 11, 7, 14, 12, 1, 3, 9, 5, 0, 15, 4, 8, 6, 2, 10},
    {6, 15, 14, 9, 11, 3, 0, 8, 12, 2, 13, 7, 1, 4, 10, 5},
    {10, 2, 8, 4, 7, 6, 1, 5, 15, 11, 9, 14, 3, 12, 13, 0},
};

/* To the right, by `n` whole bytes: one instruction. */
#define TURNED(at, n)                                                                              \
    (at) + (n) % 8, (at) + ((n) + 1) % 8, (at) + ((n) + 2) % 8, (at) + ((n) + 3) % 8,              \
        (at) + ((n) + 4) % 8, (at) + ((n) + 5) % 8, (at) + ((n) + 6) % 8, (at) + ((n) + 7) % 8
#define ROTATE(x, n)                                                                               \
    ((words)__builtin_shufflevector((octets)(x), (octets)(x), TURNED(0, n), TURNED(8, n),          \
                                    TURNED(16, n), TURNED(24, n)))

/* Half of the function G, on all four columns or, with a slant of 1, all four diagonals. Their
 * steps alternate, so that the processor always has independent work. */
AVX2_INLINE void mix(words v[16], const words m[16], const uint8_t *order, unsigned slant,
                     bool is_second)
{
#define EACH _Pragma("GCC unroll 4") for (unsigned i = 0; i < 4; i++)
#define A v[i]
#define B v[4 + (i + slant) % 4]
#define C v[8 + (i + 2 * slant) % 4]
#define D v[12 + (i + 3 * slant) % 4]
    EACH A += m[order[8 * slant + 2 * i + is_second]] + B;
    EACH D = is_second ? ROTATE(D ^ A, 2) : ROTATE(D ^ A, 4);
    EACH C += D;
    EACH B ^= C;
    EACH B = is_second ? (B + B) | B >> 63 : ROTATE(B, 3);
#undef EACH
#undef A
#undef B
#undef C
#undef D
}

/* Four words of each lane's block become a vector for each word. */
AVX2_INLINE void transpose(const uint8_t *const blocks[LANES], size_t at, words ret_m[4])
{
    words a, b, c, d;

    memcpy(&a, blocks[0] + at, sizeof(a));
    memcpy(&b, blocks[1] + at, sizeof(b));
    memcpy(&c, blocks[2] + at, sizeof(c));
    memcpy(&d, blocks[3] + at, sizeof(d));
    const words even_ab = __builtin_shufflevector(a, b, 0, 4, 2, 6);
    const words odd_ab = __builtin_shufflevector(a, b, 1, 5, 3, 7);
    const words even_cd = __builtin_shufflevector(c, d, 0, 4, 2, 6);
    const words odd_cd = __builtin_shufflevector(c, d, 1, 5, 3, 7);
    ret_m[0] = __builtin_shufflevector(even_ab, even_cd, 0, 1, 4, 5);
    ret_m[1] = __builtin_shufflevector(odd_ab, odd_cd, 0, 1, 4, 5);
    ret_m[2] = __builtin_shufflevector(even_ab, even_cd, 2, 3, 6, 7);
    ret_m[3] = __builtin_shufflevector(odd_ab, odd_cd, 2, 3, 6, 7);
}

struct lanes {
    words state[8];
    words n_bytes; /* hashed, with the present block */
    words is_last; /* all bits, or none */
    const uint8_t *blocks[LANES];
    size_t inputs[LANES];               /* their numbers; SIZE_MAX: the lane is idle */
    uint8_t staged[LANES][BLOCK_BYTES]; /* a block that does not stand in an input as it is */
};

AVX2 static void compress(struct lanes *lanes)
{
    UNCLEARED words m[16];
    UNCLEARED words v[16];

    for (size_t i = 0; i < 4; i++)
        transpose(lanes->blocks, i * sizeof(words), &m[4 * i]);
#pragma GCC unroll 8
    for (unsigned i = 0; i < 8; i++) {
        v[i] = lanes->state[i];
        v[8 + i] = (words){0} + initial[i];
    }
    v[12] ^= lanes->n_bytes;
    v[14] ^= lanes->is_last;
    for (unsigned round = 0; round < ROUNDS; round++) {
        const uint8_t *order = schedule[round % N_ELEMENTS(schedule)];
        mix(v, m, order, 0, false);
        mix(v, m, order, 0, true);
        mix(v, m, order, 1, false);
        mix(v, m, order, 1, true);
    }
#pragma GCC unroll 8
    for (unsigned i = 0; i < 8; i++)
        lanes->state[i] ^= v[i] ^ v[8 + i];
}

static void begin_input(struct lanes *lanes, unsigned lane, size_t number)
{
    for (unsigned i = 0; i < 8; i++)
        lanes->state[i][lane] = initial[i];
    lanes->state[0][lane] ^= PARAMETERS;
    lanes->n_bytes[lane] = 0;
    lanes->inputs[lane] = number;
}

/* gcc makes a string instruction of memset, which is slow to start. */
AVX2_INLINE void clear_block(uint8_t block[BLOCK_BYTES])
{
    words zero = {0};

    __asm__("" : "+x"(zero));
#pragma GCC unroll 4
    for (size_t at = 0; at < BLOCK_BYTES; at += sizeof(zero))
        memcpy(block + at, &zero, sizeof(zero));
}

AVX2_INLINE void take_block(struct lanes *lanes, unsigned lane, struct span prefix,
                            struct span input)
{
    size_t done = lanes->n_bytes[lane], left = prefix.size + input.size - done;
    size_t size = left < BLOCK_BYTES ? left : BLOCK_BYTES;
    size_t of_prefix = done == 0 ? prefix.size : 0, at = done + of_prefix - prefix.size;
    uint8_t *staged = lanes->staged[lane];

    lanes->n_bytes[lane] += size;
    lanes->is_last[lane] = size == left ? UINT64_MAX : 0;
    if (size == BLOCK_BYTES && of_prefix == 0) {
        lanes->blocks[lane] = input.data + at;
        return;
    }
    clear_block(staged);
    if (of_prefix > 0)
        memcpy(staged, prefix.data, of_prefix);
    if (size > of_prefix)
        memcpy(staged + of_prefix, input.data + at, size - of_prefix);
    lanes->blocks[lane] = staged;
}

static void end_input(struct lanes *lanes, unsigned lane, struct hash *ret_hash)
{
    for (size_t i = 0; i < sizeof(ret_hash->b) / sizeof(uint64_t); i++) {
        const uint64_t word = lanes->state[i][lane];
        memcpy(ret_hash->b + i * sizeof(word), &word, sizeof(word));
    }
    lanes->inputs[lane] = SIZE_MAX;
    lanes->blocks[lane] = lanes->staged[lane];
}

/* A lane that has ended its input takes the next one. An idle lane hashes what it has. */
AVX2 static void hash_in_lanes(struct span prefix, const struct span *inputs, size_t n,
                               struct hash *ret_hashes)
{
    struct lanes lanes = {.inputs = {SIZE_MAX, SIZE_MAX, SIZE_MAX, SIZE_MAX}};
    size_t n_begun = 0, n_ended = 0;

    for (unsigned lane = 0; lane < LANES; lane++)
        lanes.blocks[lane] = lanes.staged[lane];
    while (n_ended < n) {
        for (unsigned lane = 0; lane < LANES; lane++) {
            if (lanes.inputs[lane] == SIZE_MAX && n_begun < n)
                begin_input(&lanes, lane, n_begun++);
            if (lanes.inputs[lane] != SIZE_MAX)
                take_block(&lanes, lane, prefix, inputs[lanes.inputs[lane]]);
        }
        compress(&lanes);
        for (unsigned lane = 0; lane < LANES; lane++) {
            if (lanes.inputs[lane] == SIZE_MAX || lanes.is_last[lane] == 0)
                continue;
            end_input(&lanes, lane, &ret_hashes[lanes.inputs[lane]]);
            n_ended++;
        }
    }
}

/* Not if one input is so long that it would mostly be hashed alone. */
static bool do_lanes_pay(const struct span *inputs, size_t n)
{
    size_t all = 0, longest = 0;

    for (size_t i = 0; i < n; i++) {
        all += BLOCK_BYTES + inputs[i].size;
        longest = inputs[i].size > longest ? inputs[i].size : longest;
    }
    return 2 * all >= 3 * (BLOCK_BYTES + longest) && sodium_runtime_has_avx2();
}

#endif

void hash_many(struct span prefix, const struct span *inputs, size_t n, struct hash *ret_hashes)
{
    MUST(prefix.size <= HASH_MANY_PREFIX_MAX);
#ifdef __x86_64__
    if (do_lanes_pay(inputs, n)) {
        hash_in_lanes(prefix, inputs, n, ret_hashes);
        return;
    }
#endif
    for (size_t i = 0; i < n; i++)
        ret_hashes[i] = hash_one(prefix, inputs[i]);
}
