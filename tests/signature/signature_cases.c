/* Whole signatures: libsodium, the construction and our code must all give the same verdict. */
#include "tests/signature/differential.h"

#include <sodium.h>

constexpr unsigned CASES_FOR_A_KEY = 50;

/* No message is known whose hash has an awkward value, so scalar cases replace the hash. */
static const struct bytes32 *chosen_challenge;

void real_reduce(uint8_t *ret_scalar,
                 const uint8_t *wide) __asm__("__real_crypto_core_ed25519_scalar_reduce");
void false_reduce(uint8_t *ret_scalar,
                  const uint8_t *wide) __asm__("__wrap_crypto_core_ed25519_scalar_reduce");

void false_reduce(uint8_t *ret_scalar, const uint8_t *wide)
{
    if (chosen_challenge != nullptr)
        memcpy(ret_scalar, chosen_challenge->b, sizeof(chosen_challenge->b));
    else
        real_reduce(ret_scalar, wide);
}

static void take_key(struct trial *trial, struct forged_point key)
{
    trial->key = key;
    trial->has_tables = sodium_is_zero(key.n.b, sizeof(key.n.b)) == 0;
    for (unsigned path = 0; path < trial->n_paths; path++)
        for (enum ed25519_size size = 0; size < ED25519_SIZES; size++)
            EXPECT(trial, ed25519_table_init(path, &key.encoding, size,
                                             trial->tables[path][size]) == trial->has_tables);
}

static void check_all_ways(struct trial *trial, const struct forged_signature *it)
{
    const struct span message = forged_message(it);
    const bool has_table = trial->has_tables && key_eq(&it->key, &trial->key.encoding);

    for (unsigned path = 0; path < trial->n_paths; path++) {
        EXPECT(trial, ed25519_verify(path, &it->key, message, &it->sig) == it->is_valid);
        for (enum ed25519_size size = 0; has_table && size < ED25519_SIZES; size++)
            EXPECT(trial, ed25519_verify_by_table(&trial->bases[path], trial->tables[path][size],
                                                  message, &it->sig) == it->is_valid);
    }
    trial->n_accepted += it->is_valid;
}

/* ---- signatures ---- */

/* Five in eight are ordinary, two have mixed order, and one has small order. */
static struct forged_point point_of_shape(struct forge *forge, uint64_t shape)
{
    if (shape % 8 == 7)
        return forge_small(forge);
    return forge_point(forge, forge_scalar(forge), shape % 8 < 5 ? 0 : 1 + forge_below(forge, 7));
}

static void flip_a_bit(struct forge *forge, uint8_t *bytes, size_t size)
{
    bytes[forge_below(forge, (unsigned)size)] ^= (uint8_t)(1u << forge_below(forge, 8));
}

/* S was made for the old k, key and R, so the result is invalid. */
static void spoil(struct forge *forge, struct forged_signature *it)
{
    const struct field awkward = awkward_field(forge);
    uint8_t *const parts[] = {it->key.b, it->sig.b, it->sig.b + FIELD_BYTES};
    uint8_t *const part = parts[forge_below(forge, N_ELEMENTS(parts))];

    switch (forge_below(forge, 6)) {
    case 0:
        for (unsigned n = 1 + forge_below(forge, 14); n > 0; n--)
            forge_add_order(it->sig.b + FIELD_BYTES);
        break;
    case 1:
        field_to_bytes(&awkward, part);
        break;
    case 2:
        part[FIELD_BYTES - 1] ^= 0x80;
        break;
    case 3:
        it->size = (it->size + 1) % (FORGE_MESSAGE_MAX + 1);
        break;
    default:
        flip_a_bit(forge, part, FIELD_BYTES);
    }
    it->is_valid = false;
}

void signature_case(struct trial *trial)
{
    struct forge *forge = &trial->forge;

    if (trial->number % CASES_FOR_A_KEY == 0)
        take_key(trial, point_of_shape(forge, trial->number / CASES_FOR_A_KEY));
    const struct forged_point commitment = point_of_shape(forge, forge_random(forge));
    struct forged_signature it =
        forge_sign(forge, &trial->key, &commitment, forge_below(forge, 2) == 0);
    if (forge_below(forge, 3) == 0)
        spoil(forge, &it);
    EXPECT(trial, (crypto_sign_verify_detached(it.sig.b, it.message, it.size, it.key.b) == 0) ==
                      it.is_valid);
    check_all_ways(trial, &it);
}

/* ---- chosen scalars ---- */

/* Windows of one width whose digits are all near 0, the middle or the top. */
static struct bytes32 patterned_scalar(struct forge *forge)
{
    const unsigned widths[] = {5, ED25519_SMALL_BITS, ED25519_LARGE_BITS, ED25519_BASE_BITS};
    const unsigned bits = widths[forge_below(forge, N_ELEMENTS(widths))], half = 1u << (bits - 1);
    const unsigned digits[] = {0, 1, half - 1, half, half + 1, 2 * half - 1};
    const unsigned usual = digits[forge_below(forge, N_ELEMENTS(digits))];
    struct bytes32 scalar = {{0}};
    unsigned digit = 0;

    for (unsigned bit = 0; bit < 252; bit++) {
        if (bit % bits == 0)
            digit = forge_below(forge, 8) > 0 ? usual : digits[forge_below(forge, 6)];
        scalar.b[bit / 8] |= (uint8_t)((digit >> bit % bits & 1) << bit % 8);
    }
    return scalar;
}

/* Patterned, or just above 0, or just below L. */
static struct bytes32 awkward_scalar(struct forge *forge)
{
    struct bytes32 little = {{(uint8_t)forge_below(forge, 3)}}, negated;

    crypto_core_ed25519_scalar_negate(negated.b, little.b);
    if (forge_below(forge, 2) == 0)
        return patterned_scalar(forge);
    return forge_below(forge, 2) == 0 ? little : negated;
}

/* Chooses S and k, and makes R fit. A quarter then get S + L, which includes L itself. */
void scalar_case(struct trial *trial)
{
    struct forge *forge = &trial->forge;
    const struct bytes32 response = awkward_scalar(forge), challenge = awkward_scalar(forge);
    struct bytes32 product, nonce;

    if (trial->number % CASES_FOR_A_KEY == 0)
        take_key(trial, forge_point(forge, forge_scalar(forge), forge_below(forge, 8)));
    crypto_core_ed25519_scalar_mul(product.b, challenge.b, trial->key.n.b);
    crypto_core_ed25519_scalar_sub(nonce.b, response.b, product.b);
    const struct forged_point commitment =
        forge_point(forge, nonce, (8 - challenge.b[0] * trial->key.torsion % 8) % 8);
    struct forged_signature it = {.key = trial->key.encoding,
                                  .is_valid = sodium_is_zero(nonce.b, sizeof(nonce.b)) == 0};
    memcpy(it.sig.b, commitment.encoding.b, FIELD_BYTES);
    memcpy(it.sig.b + FIELD_BYTES, response.b, FIELD_BYTES);
    if (forge_below(forge, 4) == 0) {
        forge_add_order(it.sig.b + FIELD_BYTES);
        it.is_valid = false;
    }
    chosen_challenge = &challenge;
    check_all_ways(trial, &it);
    chosen_challenge = nullptr;
}
