#include "tests/signature/forge.h"

#include <sodium.h>

#include "common/pure/base/must.h"

static const struct bytes32 zero = {{0}}, one = {{1}}; /* 1 also encodes the neutral point */

static struct bytes32 sum_of(const struct bytes32 *p, const struct bytes32 *q)
{
    struct bytes32 sum;

    MUST(crypto_core_ed25519_add(sum.b, p->b, q->b) == 0);
    return sum;
}

void forge_add_order(uint8_t number[32])
{
    struct bytes32 last;

    crypto_core_ed25519_scalar_negate(last.b, one.b);
    sodium_add(number, last.b, sizeof(last.b));
    sodium_increment(number, sizeof(last.b));
}

/* [L] of the point with y = 3, which leaves only its part of small order. */
static struct bytes32 find_torsion(void)
{
    const struct bytes32 point = {{3}};
    struct bytes32 order = zero, sum = one;

    forge_add_order(order.b);
    for (unsigned bit = 253; bit-- > 0;) {
        sum = sum_of(&sum, &sum);
        if ((order.b[bit / 8] >> bit % 8 & 1) != 0)
            sum = sum_of(&sum, &point);
    }
    return sum;
}

void forge_init(struct forge *forge, uint64_t seed)
{
    const struct bytes32 generator = find_torsion();

    *forge = (struct forge){.state = seed, .torsion = {one}};
    for (unsigned i = 1; i < 8; i++) {
        forge->torsion[i] = sum_of(&forge->torsion[i - 1], &generator);
        MUST(memcmp(&forge->torsion[i], &one, sizeof(one)) != 0);
    }
    const struct bytes32 eightfold = sum_of(&forge->torsion[7], &generator);
    MUST(memcmp(&eightfold, &one, sizeof(one)) == 0);
}

uint64_t forge_random(struct forge *forge)
{
    static const uint8_t key[crypto_shorthash_KEYBYTES] = {0};
    uint64_t value;

    forge->state++;
    (void)crypto_shorthash((uint8_t *)&value, (const uint8_t *)&forge->state, sizeof(forge->state),
                           key);
    return value;
}

unsigned forge_below(struct forge *forge, unsigned n)
{
    return (unsigned)(forge_random(forge) % n);
}

void forge_bytes(struct forge *forge, void *ret_bytes, size_t size)
{
    for (size_t at = 0; at < size; at += sizeof(uint64_t)) {
        uint64_t value = forge_random(forge);
        memcpy((uint8_t *)ret_bytes + at, &value,
               size - at < sizeof(value) ? size - at : sizeof(value));
    }
}

struct bytes32 forge_scalar(struct forge *forge)
{
    uint8_t wide[64];
    struct bytes32 scalar;

    forge_bytes(forge, wide, sizeof(wide));
    crypto_core_ed25519_scalar_reduce(scalar.b, wide);
    return scalar;
}

static bool is_small(const struct forged_point *point)
{
    return sodium_is_zero(point->n.b, sizeof(point->n.b)) == 1;
}

struct forged_point forge_point(const struct forge *forge, struct bytes32 n, unsigned torsion)
{
    struct forged_point point = {.n = n, .torsion = torsion};
    struct bytes32 encoding = one;

    if (!is_small(&point))
        MUST(crypto_scalarmult_ed25519_base_noclamp(encoding.b, n.b) == 0);
    if (torsion != 0)
        encoding = sum_of(&encoding, &forge->torsion[torsion]);
    memcpy(point.encoding.b, encoding.b, sizeof(encoding.b));
    return point;
}

struct forged_point forge_ordinary(struct forge *forge)
{
    return forge_point(forge, forge_scalar(forge), 0);
}

struct forged_point forge_small(struct forge *forge)
{
    struct forged_point point = forge_point(forge, zero, forge_below(forge, 8));
    uint8_t *bytes = point.encoding.b;

    if (point.torsion % 4 == 0 && forge_below(forge, 2) == 0)
        bytes[31] |= 0x80;
    if (point.torsion % 2 == 0 && point.torsion != 4 && forge_below(forge, 2) == 0) {
        bytes[0] = (uint8_t)(bytes[0] + 0xed); /* y is 0 or 1: add p */
        memset(bytes + 1, 0xff, 30);
        bytes[31] |= 0x7f;
    }
    return point;
}

static struct bytes32 challenge_of(const struct forged_signature *signature)
{
    uint8_t input[64 + FORGE_MESSAGE_MAX], digest[crypto_hash_sha512_BYTES];
    struct bytes32 challenge;

    memcpy(input, signature->sig.b, 32);
    memcpy(input + 32, signature->key.b, 32);
    memcpy(input + 64, signature->message, signature->size);
    (void)crypto_hash_sha512(digest, input, 64 + signature->size);
    crypto_core_ed25519_scalar_reduce(challenge.b, digest);
    return challenge;
}

struct forged_signature forge_sign(struct forge *forge, const struct forged_point *key,
                                   const struct forged_point *commitment, bool holds)
{
    struct forged_signature signature = {.key = key->encoding};
    struct bytes32 challenge, product;
    unsigned tries = 0;
    bool cancels;

    memcpy(signature.sig.b, commitment->encoding.b, 32);
    do {
        signature.size = forge_below(forge, FORGE_MESSAGE_MAX + 1);
        forge_bytes(forge, signature.message, signature.size);
        challenge = challenge_of(&signature);
        cancels = (commitment->torsion + challenge.b[0] * key->torsion) % 8 == 0;
    } while (holds && !cancels && key->torsion != 0 && ++tries < 64);
    crypto_core_ed25519_scalar_mul(product.b, challenge.b, key->n.b);
    crypto_core_ed25519_scalar_add(signature.sig.b + 32, commitment->n.b, product.b);
    signature.is_valid = cancels && !is_small(key) && !is_small(commitment);
    return signature;
}
