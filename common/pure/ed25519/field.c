#include "common/pure/ed25519/field.h"

#include <endian.h>
#include <string.h>

constexpr uint64_t TOP_BIT = UINT64_C(1) << 63;
constexpr unsigned WRAP = 38; /* 2^256 modulo p */

static const struct field prime = {{UINT64_MAX - 18, UINT64_MAX, UINT64_MAX, TOP_BIT - 1}};
static const struct field root_of_minus_one = {
    {0xc4ee1b274a0ea0b0, 0x2f431806ad2fe478, 0x2b4d00993dfbd7a7, 0x2b8324804fc1df0b}};

/* ---- limbs: each returns the low 64 bits and leaves the rest in *carry ---- */

static inline uint64_t limb_add(uint64_t a, uint64_t b, uint64_t *carry)
{
    uint64_t partial = a + b, sum = partial + *carry;

    *carry = (uint64_t)(partial < a) + (sum < partial);
    return sum;
}

static inline uint64_t limb_sub(uint64_t a, uint64_t b, uint64_t *borrow)
{
    uint64_t partial = a - b, difference = partial - *borrow;

    *borrow = (uint64_t)(partial > a) + (difference > partial);
    return difference;
}

/* a * b + c + *carry, which always fits into 128 bits. */
static inline uint64_t limb_mul(uint64_t a, uint64_t b, uint64_t c, uint64_t *carry)
{
#ifdef __SIZEOF_INT128__
    unsigned __int128 product = (unsigned __int128)a * b;
    uint64_t low = (uint64_t)product, high = (uint64_t)(product >> 64);
#else
    uint64_t a0 = a & UINT32_MAX, a1 = a >> 32, b0 = b & UINT32_MAX, b1 = b >> 32;
    uint64_t first = a1 * b0 + (a0 * b0 >> 32), second = a0 * b1 + (first & UINT32_MAX);
    uint64_t low = a * b, high = a1 * b1 + (first >> 32) + (second >> 32);
#endif
    low += c;
    high += low < c;
    low += *carry;
    *carry = high + (low < *carry);
    return low;
}

/* ---- numbers of 256 bits: each returns what left the top limb ---- */

static inline uint64_t number_add(const struct field *a, const struct field *b, struct field *sum)
{
    uint64_t carry = 0;

#pragma GCC unroll 4
    for (unsigned i = 0; i < FIELD_LIMBS; i++)
        sum->limb[i] = limb_add(a->limb[i], b->limb[i], &carry);
    return carry;
}

static inline uint64_t number_sub(const struct field *a, const struct field *b,
                                  struct field *difference)
{
    uint64_t borrow = 0;

#pragma GCC unroll 4
    for (unsigned i = 0; i < FIELD_LIMBS; i++)
        difference->limb[i] = limb_sub(a->limb[i], b->limb[i], &borrow);
    return borrow;
}

/* low + high * 2^256, for a small `high`. The result is below 2^255 + 38 * (high + 1). */
static inline struct field folded(struct field low, uint64_t high)
{
    const struct field rest = {{(high * 2 + (low.limb[3] >> 63)) * (WRAP / 2)}};

    low.limb[3] &= ~TOP_BIT;
    (void)number_add(&low, &rest, &low);
    return low;
}

/* ---- the field ---- */

void field_add_portable(const struct field *a, const struct field *b, struct field *ret_sum)
{
    struct field sum;
    uint64_t carry = number_add(a, b, &sum);

    *ret_sum = folded(sum, carry);
}

void field_sub_portable(const struct field *a, const struct field *b, struct field *ret_difference)
{
    struct field difference;
    const struct field excess = {{number_sub(a, b, &difference) * WRAP}};
    /* After a second borrow the number is within 38 of 2^256, so there is no third. */
    uint64_t borrow = number_sub(&difference, &excess, &difference);

    difference.limb[0] -= borrow * WRAP;
    *ret_difference = difference;
}

void field_mul_portable(const struct field *a, const struct field *b, struct field *ret_product)
{
    uint64_t wide[2 * FIELD_LIMBS] = {0};
    struct field low;
    uint64_t carry;

#pragma GCC unroll 4
    for (unsigned i = 0; i < FIELD_LIMBS; i++) {
        carry = 0;
#pragma GCC unroll 4
        for (unsigned j = 0; j < FIELD_LIMBS; j++)
            wide[i + j] = limb_mul(a->limb[i], b->limb[j], wide[i + j], &carry);
        wide[i + FIELD_LIMBS] = carry;
    }
    carry = 0;
#pragma GCC unroll 4
    for (unsigned i = 0; i < FIELD_LIMBS; i++)
        low.limb[i] = limb_mul(wide[i + FIELD_LIMBS], WRAP, wide[i], &carry);
    *ret_product = folded(low, carry);
}

struct field field_reduced(const struct field *a)
{
    struct field near = folded(*a, 0), less;

    return number_sub(&near, &prime, &less) == 0 ? less : near;
}

bool field_eq(const struct field *a, const struct field *b)
{
    const struct field left = field_reduced(a), right = field_reduced(b);

    return memcmp(&left, &right, sizeof(left)) == 0;
}

bool field_is_below(const struct field *a, const struct field *b)
{
    struct field difference;

    return number_sub(a, b, &difference) != 0;
}

struct field field_from_bytes(const uint8_t bytes[FIELD_BYTES])
{
    struct field a;

    memcpy(a.limb, bytes, FIELD_BYTES);
    for (unsigned i = 0; i < FIELD_LIMBS; i++)
        a.limb[i] = le64toh(a.limb[i]);
    return a;
}

void field_to_bytes(const struct field *a, uint8_t ret_bytes[FIELD_BYTES])
{
    uint64_t limbs[FIELD_LIMBS];

    for (unsigned i = 0; i < FIELD_LIMBS; i++)
        limbs[i] = htole64(a->limb[i]);
    memcpy(ret_bytes, limbs, FIELD_BYTES);
}

/* a^(2^n) * b */
static struct field shifted_times(enum field_path path, struct field a, unsigned n,
                                  const struct field *b)
{
    for (unsigned i = 0; i < n; i++)
        field_mul(path, &a, &a, &a);
    field_mul(path, &a, b, &a);
    return a;
}

/* a^((p - 5) / 8). In binary the exponent is 250 ones, a zero and a one. The run of ones doubles,
 * or doubles and grows by one, along the bits of 250. */
static struct field power_for_root(enum field_path path, const struct field *a)
{
    const unsigned ones = 250;
    struct field run = *a;

    for (unsigned bit = 7; bit-- > 0;) {
        run = shifted_times(path, run, ones >> (bit + 1), &run);
        if ((ones >> bit & 1) != 0)
            run = shifted_times(path, run, 1, a);
    }
    return shifted_times(path, run, 2, a);
}

/* If top / bottom is a square, top * (top * bottom)^((p - 5) / 8) is a root of it or of its
 * negative. */
bool field_root(enum field_path path, const struct field *top, const struct field *bottom,
                struct field *ret_root)
{
    struct field root, square;

    field_mul(path, top, bottom, &root);
    root = power_for_root(path, &root);
    field_mul(path, &root, top, &root);
    for (unsigned attempt = 0; attempt < 2; attempt++) {
        square = shifted_times(path, root, 1, bottom);
        if (field_eq(&square, top)) {
            *ret_root = root;
            return true;
        }
        field_mul(path, &root, &root_of_minus_one, &root);
    }
    return false;
}

#ifndef __SIZEOF_INT128__
/* field_invert.c needs integers of 128 bits. Without them: a^(p - 2). */
void field_invert(const struct field *a, struct field *ret_inverse)
{
    const struct field cube = shifted_times(FIELD_PORTABLE, *a, 1, a);

    *ret_inverse = shifted_times(FIELD_PORTABLE, power_for_root(FIELD_PORTABLE, a), 3, &cube);
}
#endif
