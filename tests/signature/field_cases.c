/* The field beside OpenSSL's big numbers. */
#include "tests/signature/differential.h"

#include "common/pure/base/must.h"

constexpr uint64_t TOP_BIT = UINT64_C(1) << 63;

static uint64_t awkward_limb(struct forge *forge)
{
    const uint64_t random = forge_random(forge), little = random >> 8 & 63;
    const uint64_t limbs[] = {
        0, UINT64_MAX, little, ~little, TOP_BIT + little - 32, UINT64_C(1) << little,
        /* 38 times this is close to a multiple of 2^64. */
        UINT64_MAX / 38 * (little % 38 + 1) + (random >> 16) % 16, forge_random(forge)};

    return limbs[random % N_ELEMENTS(limbs)];
}

struct field awkward_field(struct forge *forge)
{
    const uint64_t little = forge_below(forge, 80);
    struct field a;

    switch (forge_below(forge, 12)) {
    case 0:
        return (struct field){{little}};
    case 1: /* around p */
        return (struct field){{~little, UINT64_MAX, UINT64_MAX, TOP_BIT - 1}};
    case 2:
        return (struct field){{little, 0, 0, TOP_BIT}};
    case 3: /* around 2p */
        return (struct field){{~little, UINT64_MAX, UINT64_MAX, UINT64_MAX}};
    case 4:
    case 5:
        forge_bytes(forge, &a, sizeof(a));
        return a;
    default:
        for (unsigned i = 0; i < FIELD_LIMBS; i++)
            a.limb[i] = awkward_limb(forge);
        return a;
    }
}

static void load(const struct field *a, BIGNUM *ret_number)
{
    uint8_t bytes[FIELD_BYTES];

    field_to_bytes(a, bytes);
    MUST(BN_lebin2bn(bytes, sizeof(bytes), ret_number) != nullptr);
}

static struct field field_of(const BIGNUM *number)
{
    uint8_t bytes[FIELD_BYTES];

    MUST(BN_bn2lebinpad(number, bytes, sizeof(bytes)) == sizeof(bytes));
    return field_from_bytes(bytes);
}

static bool is_same(const struct field *ours, const struct field *expected)
{
    const struct field reduced = field_reduced(ours);

    return memcmp(&reduced, expected, sizeof(reduced)) == 0;
}

/* Every fourth product is awkward itself, so that the last carries of its reduction run far. */
static struct field second_operand(struct trial *trial, const struct field *a)
{
    struct field b = awkward_field(&trial->forge), inverse;

    if (trial->number % 4 == 0) {
        field_invert(a, &inverse);
        field_mul_portable(&b, &inverse, &b);
    }
    return b;
}

void arithmetic_case(struct trial *trial)
{
    const struct field a = awkward_field(&trial->forge), b = second_operand(trial, &a);

    load(&a, trial->a);
    load(&b, trial->b);
    MUST(BN_mod_add(trial->result, trial->a, trial->b, trial->prime, trial->context));
    const struct field sum = field_of(trial->result);
    MUST(BN_mod_sub(trial->result, trial->a, trial->b, trial->prime, trial->context));
    const struct field difference = field_of(trial->result);
    EXPECT(trial, field_eq(&a, &b) == (BN_is_zero(trial->result) == 1));
    EXPECT(trial, field_is_below(&a, &b) == (BN_cmp(trial->a, trial->b) < 0));
    MUST(BN_mod_mul(trial->result, trial->a, trial->b, trial->prime, trial->context));
    const struct field product = field_of(trial->result);

    for (unsigned path = 0; path < trial->n_paths; path++) {
        struct field ours[] = {a, b, a}; /* each output is one of the inputs */
        field_add(path, &ours[0], &b, &ours[0]);
        field_sub(path, &a, &ours[1], &ours[1]);
        field_mul(path, &ours[2], &b, &ours[2]);
        EXPECT(trial, is_same(&ours[0], &sum));
        EXPECT(trial, is_same(&ours[1], &difference));
        EXPECT(trial, is_same(&ours[2], &product));
    }
}

void inversion_case(struct trial *trial)
{
    struct field a = awkward_field(&trial->forge), inverse;

    if (trial->number % 2 == 0) /* now the result is the awkward one */
        field_invert(&a, &a);
    field_invert(&a, &inverse);
    load(&a, trial->a);
    load(&inverse, trial->b);
    MUST(BN_nnmod(trial->a, trial->a, trial->prime, trial->context));
    MUST(BN_mod_mul(trial->result, trial->a, trial->b, trial->prime, trial->context));
    EXPECT(trial,
           BN_is_zero(trial->a) ? is_same(&inverse, &FIELD_ZERO) : BN_is_one(trial->result) == 1);
}

static bool has_y_of_small_order(const struct forge *forge, const struct bytes32 *encoding)
{
    for (size_t i = 0; i < N_ELEMENTS(forge->torsion); i++) {
        if (memcmp(encoding->b, forge->torsion[i].b, 31) == 0 &&
            ((encoding->b[31] ^ forge->torsion[i].b[31]) & 0x7f) == 0)
            return true;
    }
    return false;
}

void screening_case(struct trial *trial)
{
    struct forge *forge = &trial->forge;
    const struct field awkward = awkward_field(forge);
    struct bytes32 encoding = forge->torsion[forge_below(forge, 8)];

    if (forge_below(forge, 2) == 0)
        field_to_bytes(&awkward, encoding.b);
    else if (forge_below(forge, 2) == 0)
        encoding.b[forge_below(forge, 32)] ^= (uint8_t)(1u << forge_below(forge, 8));
    encoding.b[31] &= 0x7f;
    MUST(BN_lebin2bn(encoding.b, sizeof(encoding.b), trial->a) != nullptr);
    bool is_admissible =
        BN_cmp(trial->a, trial->prime) < 0 && !has_y_of_small_order(forge, &encoding);

    EXPECT(trial, curve_is_admissible(encoding.b) == is_admissible);
    encoding.b[31] |= 0x80;
    EXPECT(trial, curve_is_admissible(encoding.b) == is_admissible);
    trial->n_accepted += is_admissible;
}
