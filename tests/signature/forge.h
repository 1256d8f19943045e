/*
 * forge - keys and signatures of any shape, from a seed. Only libsodium does the arithmetic.
 *
 * Every point is [n]B + [torsion]T, where T has order 8. So the verdict of MESSAGE 4 is known from
 * the construction, without a verifier.
 */
#ifndef APM2_TESTS_FORGE_H
#define APM2_TESTS_FORGE_H

#include "common/pure/base/ids.h"

#define FORGE_MESSAGE_MAX 300u

struct bytes32 {
    uint8_t b[32];
};

struct forge {
    uint64_t state;
    struct bytes32 torsion[8]; /* [i]T */
};

struct forged_point {
    struct bytes32 n;
    unsigned torsion;
    struct key encoding;
};

struct forged_signature {
    struct key key;
    uint8_t message[FORGE_MESSAGE_MAX];
    size_t size;
    struct sig sig;
    bool is_valid;
};

void forge_init(struct forge *forge, uint64_t seed);
uint64_t forge_random(struct forge *forge);
unsigned forge_below(struct forge *forge, unsigned n);
void forge_bytes(struct forge *forge, void *ret_bytes, size_t size);
/* Below L, and not 0. */
struct bytes32 forge_scalar(struct forge *forge);

/* `n` is below L. */
struct forged_point forge_point(const struct forge *forge, struct bytes32 n, unsigned torsion);
/* What a key generator makes. */
struct forged_point forge_ordinary(struct forge *forge);
/* A point of small order, in any of its encodings: also with y above p, or a sign on x = 0. */
struct forged_point forge_small(struct forge *forge);

/* Signs a random message with S = r + k a. If `holds`, it tries up to 64 messages for one with
 * which the parts of small order cancel. */
struct forged_signature forge_sign(struct forge *forge, const struct forged_point *key,
                                   const struct forged_point *commitment, bool holds);

/* Adds L, as a number of 256 bits. */
void forge_add_order(uint8_t number[32]);

static inline struct span forged_message(const struct forged_signature *signature)
{
    return span_of(signature->message, signature->size);
}

#endif
