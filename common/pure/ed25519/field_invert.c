/*
 * Inversion by Bernstein and Yang's division steps, which is several times faster than raising to
 * the power p - 2.
 *
 * The steps take (f, g) from (p, a) to (1 or -1, 0). Two cofactors follow them, so that
 * f = of_f * a and g = of_g * a modulo p throughout. The next 62 steps depend only on the lowest 62
 * bits of f and g, so they run on single words, and their product is applied to the long numbers.
 */
#include "common/pure/ed25519/field.h"

#ifdef __SIZEOF_INT128__

constexpr unsigned STEPS = 62;
constexpr uint64_t DIGIT_MASK = (UINT64_C(1) << STEPS) - 1;
constexpr unsigned DIGITS = 5;
constexpr unsigned TOP_BITS = 7;                                 /* 255 = 4 * 62 + 7 */
constexpr uint64_t INVERSE_OF_19 = UINT64_C(0x06bca1af286bca1b); /* modulo 2^62 */

/* In base 2^62. The last digit has the sign, and the others are not negative. */
struct integer {
    int64_t digit[DIGITS];
};

/* Stands for (f * by_f + g * by_g) / 2^62, in two's complement. |by_f| + |by_g| <= 2^62. */
struct mix {
    uint64_t by_f, by_g;
};

struct transition {
    struct mix f, g;
};

/* Where `mask` is all ones, (a, b) becomes (b, -a). A branch would be mispredicted half of the
 * time. */
static inline void turn(uint64_t mask, uint64_t *a, uint64_t *b)
{
    uint64_t difference = (*a ^ *b) & mask;

    *a ^= difference;
    *b = (*b ^ difference ^ mask) - mask;
}

static struct transition take_steps(uint64_t f, uint64_t g, int64_t *delta)
{
    struct transition next = {{1, 0}, {0, 1}};
    int64_t lead = *delta;

    for (unsigned left = STEPS;;) {
        /* Doubling the mix of f stands for halving that of g. */
        unsigned halvings = (unsigned)__builtin_ctzll(g | UINT64_C(1) << left);
        g >>= halvings;
        next.f.by_f <<= halvings;
        next.f.by_g <<= halvings;
        lead += halvings;
        left -= halvings;
        if (left == 0)
            break;
        int64_t mask = -(int64_t)(lead > 0);
        lead = (lead ^ mask) - mask;
        turn((uint64_t)mask, &f, &g);
        turn((uint64_t)mask, &next.f.by_f, &next.g.by_f);
        turn((uint64_t)mask, &next.f.by_g, &next.g.by_g);
        g += f;
        next.g.by_f += next.f.by_f;
        next.g.by_g += next.f.by_g;
    }
    *delta = lead;
    return next;
}

static inline __int128 mixed_digit(struct mix mix, int64_t f, int64_t g)
{
    return (__int128)(int64_t)mix.by_f * f + (__int128)(int64_t)mix.by_g * g;
}

/* Adds the multiple of p that makes the division exact. For f and g that is 0. A cofactor grows by
 * less than p. */
static inline struct integer mixed(struct mix mix, const struct integer *f, const struct integer *g)
{
    struct integer result;
    __int128 sum = mixed_digit(mix, f->digit[0], g->digit[0]);
    const __int128 multiple = (uint64_t)sum * INVERSE_OF_19 & DIGIT_MASK;

    sum -= multiple * 19;
#pragma GCC unroll 4
    for (unsigned i = 1; i < DIGITS; i++) {
        sum = (sum >> STEPS) + mixed_digit(mix, f->digit[i], g->digit[i]);
        if (i == DIGITS - 1)
            sum += multiple << TOP_BITS;
        result.digit[i - 1] = (int64_t)((uint64_t)sum & DIGIT_MASK);
    }
    result.digit[DIGITS - 1] = (int64_t)(sum >> STEPS);
    return result;
}

static void apply(const struct transition *next, struct integer *f, struct integer *g)
{
    const struct integer new_f = mixed(next->f, f, g);

    *g = mixed(next->g, f, g);
    *f = new_f;
}

static struct integer integer_of(const struct field *a)
{
    struct integer n = {{(int64_t)(a->limb[0] & DIGIT_MASK)}};

    for (unsigned i = 1; i < FIELD_LIMBS; i++)
        n.digit[i] = (int64_t)((a->limb[i - 1] >> (64 - 2 * i) | a->limb[i] << 2 * i) & DIGIT_MASK);
    n.digit[DIGITS - 1] = (int64_t)(a->limb[3] >> 56);
    return n;
}

static struct field field_of(const struct integer *n)
{
    const int64_t wraps = n->digit[DIGITS - 1] >> TOP_BITS; /* multiples of 2^255 = 19 */
    const struct field rest = {{(uint64_t)(wraps < 0 ? -wraps : wraps) * 19}};
    struct field a;

    for (unsigned i = 0; i < FIELD_LIMBS; i++)
        a.limb[i] = (uint64_t)n->digit[i] >> 2 * i | (uint64_t)n->digit[i + 1] << (STEPS - 2 * i);
    a.limb[3] &= UINT64_MAX >> 1;
    if (wraps < 0)
        field_sub_portable(&a, &rest, &a);
    else
        field_add_portable(&a, &rest, &a);
    return a;
}

static bool is_zero(const struct integer *n)
{
    return (n->digit[0] | n->digit[1] | n->digit[2] | n->digit[3] | n->digit[4]) == 0;
}

/* At most 12 rounds: 741 steps suffice for numbers of 256 bits. */
void field_invert(const struct field *a, struct field *ret_inverse)
{
    const struct field reduced = field_reduced(a);
    struct integer f = {{DIGIT_MASK - 18, DIGIT_MASK, DIGIT_MASK, DIGIT_MASK, (1 << TOP_BITS) - 1}};
    struct integer g = integer_of(&reduced), of_f = {{0}}, of_g = {{1}};
    int64_t delta = 1;

    while (!is_zero(&g)) {
        const struct transition next =
            take_steps((uint64_t)f.digit[0], (uint64_t)g.digit[0], &delta);
        apply(&next, &f, &g);
        apply(&next, &of_f, &of_g);
    }
    *ret_inverse = field_of(&of_f);
    if (f.digit[DIGITS - 1] < 0)
        field_sub_portable(&FIELD_ZERO, ret_inverse, ret_inverse);
}

#endif
