/* Decoding, sums and doubles of points beside libsodium's. */
#include "tests/signature/differential.h"

#include <sodium.h>

/* An awkward y, which half of the time belongs to no point. */
static struct bytes32 awkward_encoding(struct forge *forge)
{
    struct bytes32 encoding;

    do {
        const struct field y = awkward_field(forge);
        field_to_bytes(&y, encoding.b);
    } while (!curve_is_admissible(encoding.b));
    return encoding;
}

/* The same point in other coordinates. */
static void rescale(struct forge *forge, enum field_path path, struct curve_point *point)
{
    struct field *coordinates[] = {&point->x, &point->y, &point->z, &point->t};
    struct field factor;

    do
        factor = awkward_field(forge);
    while (field_eq(&factor, &FIELD_ZERO));
    for (size_t i = 0; i < N_ELEMENTS(coordinates); i++)
        field_mul(path, coordinates[i], &factor, coordinates[i]);
}

static bool is_encoded_as(enum field_path path, const struct curve_point *point,
                          const struct bytes32 *expected)
{
    struct bytes32 encoding;

    curve_encode(path, point, encoding.b);
    return memcmp(&encoding, expected, sizeof(encoding)) == 0;
}

struct pair {
    struct bytes32 p, q;
    bool is_on_curve;
    struct bytes32 sum, twice_sum;
};

static void check_pair(struct trial *trial, enum field_path path, const struct pair *pair)
{
    struct curve_point p, q;
    struct curve_addend multiples[2];

    bool is_decoded = curve_decode(path, pair->p.b, &p) && curve_decode(path, pair->q.b, &q);
    EXPECT(trial, is_decoded == pair->is_on_curve);
    if (!is_decoded)
        return;
    rescale(&trial->forge, path, &p);
    rescale(&trial->forge, path, &q);
    curve_multiples(path, &q, N_ELEMENTS(multiples), multiples);
    curve_add(path, &p, &multiples[0], false);
    EXPECT(trial, is_encoded_as(path, &p, &pair->sum));
    q = p;
    curve_double(path, &q);
    EXPECT(trial, is_encoded_as(path, &q, &pair->twice_sum));
    curve_add(path, &p, &multiples[0], false);
    curve_add(path, &p, &multiples[1], true);
    EXPECT(trial, is_encoded_as(path, &p, &pair->p));
}

/* In half of the cases q is p or -p plus a point of small order, where incomplete formulas fail. */
void point_case(struct trial *trial)
{
    struct forge *forge = &trial->forge;
    struct pair pair = {.p = awkward_encoding(forge)};

    if (forge_below(forge, 2) == 0 ||
        crypto_core_ed25519_add(pair.q.b, pair.p.b, forge->torsion[forge_below(forge, 8)].b) != 0)
        pair.q = awkward_encoding(forge);
    pair.q.b[31] ^= (uint8_t)(forge_below(forge, 2) << 7);
    pair.is_on_curve = crypto_core_ed25519_add(pair.sum.b, pair.p.b, pair.q.b) == 0 &&
                       crypto_core_ed25519_add(pair.twice_sum.b, pair.sum.b, pair.sum.b) == 0;
    for (unsigned path = 0; path < trial->n_paths; path++)
        check_pair(trial, path, &pair);
    trial->n_accepted += pair.is_on_curve;
}
