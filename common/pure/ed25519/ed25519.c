#include "common/pure/ed25519/ed25519.h"

#include <sodium.h>

/* Without a table, the multiples for one window are computed for each check. */
constexpr unsigned PLAIN_BITS = 5;
#define WINDOWS_MAX ED25519_WINDOWS(ED25519_SMALL_BITS)

/* L, the order of the base point. */
static const struct field order = {{0x5812631a5cf5d3ed, 0x14def9dea2f79cd6, 0, 0x1000000000000000}};

/* A scalar as the sum of digit[i] * 2^(bits * i), with digits of at most 2^(bits - 1) either way.
 */
struct digits {
    int16_t digit[WINDOWS_MAX];
};

static inline struct digits digits_of(const struct field *scalar, unsigned bits)
{
    struct digits digits = {{0}};
    int carry = 0;

    for (unsigned i = 0; i < ED25519_WINDOWS(bits); i++) {
        const unsigned limb = i * bits / 64, shift = i * bits % 64;
        uint64_t window = scalar->limb[limb] >> shift;
        if (shift + bits > 64 && limb + 1 < FIELD_LIMBS)
            window |= scalar->limb[limb + 1] << (64 - shift);
        int digit = (int)(window & ((1u << bits) - 1)) + carry;
        carry = digit > (int)ED25519_MULTIPLES(bits);
        digits.digit[i] = (int16_t)(digit - (carry << bits));
    }
    return digits;
}

/* For a digit that is not 0. */
static const struct curve_addend *multiple_for(const struct curve_addend *multiples, int digit)
{
    return &multiples[(digit < 0 ? -digit : digit) - 1];
}

static void add_digit(enum field_path path, struct curve_point *sum,
                      const struct curve_addend *multiples, int digit)
{
    if (digit != 0)
        curve_add(path, sum, multiple_for(multiples, digit), digit < 0);
}

/* -A, so that both terms of [S]B - [k]A are added. */
static bool read_negated_key(enum field_path path, const struct key *key,
                             struct curve_point *ret_point)
{
    struct key negated = *key;

    negated.b[sizeof(negated.b) - 1] ^= 0x80; /* the sign of x */
    return curve_is_admissible(key->b) && curve_decode(path, negated.b, ret_point);
}

/* S, if the signature has the right form. */
static bool read_response(const struct sig *sig, struct field *ret_response)
{
    const struct field response = field_from_bytes(sig->b + FIELD_BYTES);

    if (!field_is_below(&response, &order) || !curve_is_admissible(sig->b))
        return false;
    *ret_response = response;
    return true;
}

/* k = SHA-512(R, A, message) modulo L */
static struct field challenge_of(const struct key *key, struct span message, const struct sig *sig)
{
    crypto_hash_sha512_state state;
    uint8_t digest[crypto_hash_sha512_BYTES], reduced[FIELD_BYTES];

    (void)crypto_hash_sha512_init(&state);
    (void)crypto_hash_sha512_update(&state, sig->b, FIELD_BYTES);
    (void)crypto_hash_sha512_update(&state, key->b, sizeof(key->b));
    (void)crypto_hash_sha512_update(&state, message.data, message.size);
    (void)crypto_hash_sha512_final(&state, digest);
    crypto_core_ed25519_scalar_reduce(reduced, digest);
    return field_from_bytes(reduced);
}

static bool is_commitment(enum field_path path, const struct curve_point *point,
                          const struct sig *sig)
{
    uint8_t encoding[FIELD_BYTES];

    curve_encode(path, point, encoding);
    return memcmp(encoding, sig->b, sizeof(encoding)) == 0;
}

/* ---- without a table ---- */

bool ed25519_verify(enum field_path path, const struct key *key, struct span message,
                    const struct sig *sig)
{
    struct curve_addend of_base[ED25519_MULTIPLES(PLAIN_BITS)], of_key[N_ELEMENTS(of_base)];
    struct curve_point base = curve_base, negated_key, sum = CURVE_NEUTRAL;
    struct field response;

    if (!read_response(sig, &response) || !read_negated_key(path, key, &negated_key))
        return false;
    const struct field challenge = challenge_of(key, message, sig);
    const struct digits s = digits_of(&response, PLAIN_BITS), k = digits_of(&challenge, PLAIN_BITS);
    curve_multiples(path, &base, N_ELEMENTS(of_base), of_base);
    curve_multiples(path, &negated_key, N_ELEMENTS(of_key), of_key);
    for (unsigned i = ED25519_WINDOWS(PLAIN_BITS); i-- > 0;) {
        for (unsigned bit = 0; bit < PLAIN_BITS; bit++)
            curve_double(path, &sum);
        add_digit(path, &sum, of_base, s.digit[i]);
        add_digit(path, &sum, of_key, k.digit[i]);
    }
    return is_commitment(path, &sum, sig);
}

/* ---- with a table ---- */

/* One row of multiples serves `n_passes` neighbouring windows. Each pass adds one window of every
 * row, the highest first, and the sum is shifted by a window between two passes. */
struct layout {
    unsigned bits, n_passes;
};

static const struct layout base_layout = {ED25519_BASE_BITS, 1};
static const struct layout key_layouts[ED25519_SIZES] = {
    [ED25519_SMALL] = {ED25519_SMALL_BITS, 8},
    [ED25519_LARGE] = {ED25519_LARGE_BITS, 1},
};

static unsigned count_rows(struct layout layout)
{
    return (ED25519_WINDOWS(layout.bits) + layout.n_passes - 1) / layout.n_passes;
}

static void double_times(enum field_path path, struct curve_point *point, unsigned n)
{
    for (; n > 0; n--)
        curve_double(path, point);
}

static void fill(enum field_path path, struct curve_point point, struct layout layout,
                 struct curve_addend *ret_addends)
{
    const unsigned n = ED25519_MULTIPLES(layout.bits);

    for (unsigned row = 0; row < count_rows(layout); row++) {
        if (row > 0) /* curve_multiples has shifted the point by all but one bit of a window */
            double_times(path, &point, layout.bits * (layout.n_passes - 1) + 1);
        curve_multiples(path, &point, n, &ret_addends[row * n]);
    }
}

void ed25519_base_init(enum field_path path, struct ed25519_base *ret_base)
{
    ret_base->path = path;
    fill(path, curve_base, base_layout, ret_base->addends);
}

size_t ed25519_table_bytes(enum ed25519_size size)
{
    const struct layout layout = key_layouts[size];

    return sizeof(struct ed25519_table) +
           sizeof(struct curve_addend) * count_rows(layout) * ED25519_MULTIPLES(layout.bits);
}

bool ed25519_table_init(enum field_path path, const struct key *key, enum ed25519_size size,
                        struct ed25519_table *ret_table)
{
    struct curve_point negated_key;

    if (!read_negated_key(path, key, &negated_key))
        return false;
    ret_table->key = *key;
    ret_table->size = size;
    fill(path, negated_key, key_layouts[size], ret_table->addends);
    return true;
}

static inline const struct curve_addend *row_for(const struct curve_addend *addends,
                                                 struct layout layout, unsigned window)
{
    return &addends[window / layout.n_passes * ED25519_MULTIPLES(layout.bits)];
}

/* Also starts to load the addends, which a busy node seldom finds in its cache. */
static inline struct digits look_up(const struct curve_addend *addends, const struct field *scalar,
                                    struct layout layout)
{
    const struct digits digits = digits_of(scalar, layout.bits);

    for (unsigned i = 0; i < ED25519_WINDOWS(layout.bits); i++) {
        if (digits.digit[i] == 0)
            continue;
        const struct curve_addend *addend =
            multiple_for(row_for(addends, layout, i), digits.digit[i]);
        __builtin_prefetch(addend->halves);
        __builtin_prefetch(&addend->dxy);
    }
    return digits;
}

/* With several passes, the sum has to be neutral at first. */
static inline void add_digits(enum field_path path, struct curve_point *sum,
                              const struct curve_addend *addends, const struct digits *digits,
                              struct layout layout)
{
    for (unsigned pass = layout.n_passes; pass-- > 0;) {
        for (unsigned i = pass; i < ED25519_WINDOWS(layout.bits); i += layout.n_passes)
            add_digit(path, sum, row_for(addends, layout, i), digits->digit[i]);
        if (pass > 0)
            double_times(path, sum, layout.bits);
    }
}

bool ed25519_verify_by_table(const struct ed25519_base *base, const struct ed25519_table *table,
                             struct span message, const struct sig *sig)
{
    const struct layout key_layout = key_layouts[table->size];
    struct curve_point sum = CURVE_NEUTRAL;
    struct field response;

    if (!read_response(sig, &response))
        return false;
    const struct digits s = look_up(base->addends, &response, base_layout);
    const struct field challenge = challenge_of(&table->key, message, sig);
    const struct digits k = look_up(table->addends, &challenge, key_layout);
    add_digits(base->path, &sum, table->addends, &k, key_layout);
    add_digits(base->path, &sum, base->addends, &s, base_layout);
    return is_commitment(base->path, &sum, sig);
}
