#include "common/pure/ed25519/curve.h"

#include "common/pure/base/ids.h"
#include "common/pure/base/must.h"

constexpr uint64_t SIGN_BIT = UINT64_C(1) << 63; /* of the top limb: x is odd */

/* -121665 / 121666, and four times that. */
static const struct field curve_d = {
    {0x75eb4dca135978a3, 0x00700a4d4141d8ab, 0x8cc740797779e898, 0x52036cee2b6ffe73}};
static const struct field curve_4d = {
    {0xd7ad37284d65e2b2, 0x01c02935050762ad, 0x331d01e5dde7a260, 0x480db3b8adbff9ce}};

/* y = 4 / 5, and x is even. */
const struct curve_point curve_base = {
    .x = {{0xc9562d608f25d51a, 0x692cc7609525a7b2, 0xc0a4e231fdd6dc5c, 0x216936d3cd6e53fe}},
    .y = {{0x6666666666666658, 0x6666666666666666, 0x6666666666666666, 0x6666666666666666}},
    .z = {{1}},
    .t = {{0x6dde8ab3a5b7dda3, 0x20f09f80775152f5, 0x66ea4e8e64abe37d, 0x67875f0fd78b7665}},
};

/* The y of the eight points of order 1, 2, 4 (two) and 8 (two each). */
static const struct field small_order_ys[] = {
    {{1}},
    {{UINT64_MAX - 19, UINT64_MAX, UINT64_MAX, UINT64_MAX >> 1}},
    {{0}},
    {{0x4fd84d3d706a17c7, 0x0f67100d760b3cba, 0xc6cc392cfa53202a, 0x7a03ac9277fdc74e}},
    {{0xb027b2c28f95e826, 0xf098eff289f4c345, 0x3933c6d305acdfd5, 0x05fc536d880238b1}},
};

static struct field y_of(const uint8_t encoding[FIELD_BYTES])
{
    struct field y = field_from_bytes(encoding);

    y.limb[3] &= ~SIGN_BIT;
    return y;
}

static bool is_odd(const struct field *a)
{
    return (field_reduced(a).limb[0] & 1) != 0;
}

bool curve_is_admissible(const uint8_t encoding[FIELD_BYTES])
{
    const struct field y = y_of(encoding), reduced = field_reduced(&y);

    for (size_t i = 0; i < N_ELEMENTS(small_order_ys); i++) {
        if (memcmp(&y, &small_order_ys[i], sizeof(y)) == 0)
            return false;
    }
    return !field_is_below(&reduced, &y);
}

/* x^2 = (y^2 - 1) / (d y^2 + 1). The divisor is never 0, because -d is no square. */
bool curve_decode(enum field_path path, const uint8_t encoding[FIELD_BYTES],
                  struct curve_point *ret_point)
{
    struct curve_point point = {.y = y_of(encoding), .z = FIELD_ONE};
    struct field top, bottom;

    field_mul(path, &point.y, &point.y, &top);
    field_mul(path, &top, &curve_d, &bottom);
    field_sub(path, &top, &FIELD_ONE, &top);
    field_add(path, &bottom, &FIELD_ONE, &bottom);
    if (!field_root(path, &top, &bottom, &point.x))
        return false;
    if (is_odd(&point.x) != (encoding[FIELD_BYTES - 1] >> 7 != 0))
        field_sub(path, &FIELD_ZERO, &point.x, &point.x);
    field_mul(path, &point.x, &point.y, &point.t);
    *ret_point = point;
    return true;
}

void curve_encode(enum field_path path, const struct curve_point *point,
                  uint8_t ret_encoding[FIELD_BYTES])
{
    struct field inverse, x, y;

    field_invert(&point->z, &inverse);
    field_mul(path, &point->x, &inverse, &x);
    field_mul(path, &point->y, &inverse, &y);
    y = field_reduced(&y);
    if (is_odd(&x))
        y.limb[3] |= SIGN_BIT;
    field_to_bytes(&y, ret_encoding);
}

/* Both formulas end with x and y as fractions. */
struct fractions {
    struct field x_top, y_top;
    const struct field *x_bottom, *y_bottom;
};

static inline __attribute__((always_inline)) void
join(enum field_path path, const struct fractions *of, struct curve_point *ret_point)
{
    field_mul(path, &of->x_top, of->y_bottom, &ret_point->x);
    field_mul(path, &of->y_top, of->x_bottom, &ret_point->y);
    field_mul(path, &of->x_top, &of->y_top, &ret_point->t);
    field_mul(path, of->x_bottom, of->y_bottom, &ret_point->z);
}

/* Signs choose addresses and not branches, which would be mispredicted half of the time. */
static inline __attribute__((always_inline)) void add_on(enum field_path path,
                                                         struct curve_point *point,
                                                         const struct curve_addend *addend,
                                                         bool is_subtracted)
{
    struct field sums UNCLEARED, differences UNCLEARED, cross UNCLEARED, bottoms[2] UNCLEARED;
    struct fractions result UNCLEARED;

    field_add(path, &point->y, &point->x, &sums);
    field_sub(path, &point->y, &point->x, &differences);
    field_mul(path, &sums, &addend->halves[is_subtracted], &sums);
    field_mul(path, &differences, &addend->halves[!is_subtracted], &differences);
    field_mul(path, &point->t, &addend->dxy, &cross);
    field_sub(path, &sums, &differences, &result.x_top);
    field_add(path, &sums, &differences, &result.y_top);
    field_add(path, &point->z, &cross, &bottoms[0]);
    field_sub(path, &point->z, &cross, &bottoms[1]);
    result.x_bottom = &bottoms[is_subtracted];
    result.y_bottom = &bottoms[!is_subtracted];
    join(path, &result, point);
}

/* Nearly all time is spent here, so each path gets a copy without branches. */
void curve_add(enum field_path path, struct curve_point *point, const struct curve_addend *addend,
               bool is_subtracted)
{
    if (path == FIELD_MULX)
        add_on(FIELD_MULX, point, addend, is_subtracted);
    else
        add_on(FIELD_PORTABLE, point, addend, is_subtracted);
}

/* x = 2 x y / (y^2 - x^2) and y = (y^2 + x^2) / (2 z^2 - y^2 + x^2) */
void curve_double(enum field_path path, struct curve_point *point)
{
    struct field xx, yy, x_bottom, y_bottom;
    struct fractions result = {.x_bottom = &x_bottom, .y_bottom = &y_bottom};

    field_mul(path, &point->x, &point->x, &xx);
    field_mul(path, &point->y, &point->y, &yy);
    field_mul(path, &point->x, &point->y, &result.x_top);
    field_mul(path, &point->z, &point->z, &y_bottom);
    field_add(path, &yy, &xx, &result.y_top);
    field_sub(path, &yy, &xx, &x_bottom);
    field_add(path, &result.x_top, &result.x_top, &result.x_top);
    field_add(path, &y_bottom, &y_bottom, &y_bottom);
    field_sub(path, &y_bottom, &x_bottom, &y_bottom);
    join(path, &result, point);
}

/* An addend holds x, y and z of its point until it is finished. */
static struct curve_addend unfinished(const struct curve_point *point)
{
    return (struct curve_addend){{point->x, point->y}, point->z};
}

/* `scale` is 1 / 2z. */
static void finish(enum field_path path, const struct field *scale, struct curve_addend *addend)
{
    struct field half_x, half_y;

    field_mul(path, &addend->halves[0], scale, &half_x);
    field_mul(path, &addend->halves[1], scale, &half_y);
    field_add(path, &half_y, &half_x, &addend->halves[0]);
    field_sub(path, &half_y, &half_x, &addend->halves[1]);
    field_mul(path, &half_x, &half_y, &addend->dxy);
    field_mul(path, &addend->dxy, &curve_4d, &addend->dxy);
}

/* One inversion, of the product of all z, serves them all. */
static void finish_all(enum field_path path, struct curve_addend *addends, unsigned n)
{
    struct field before[CURVE_MULTIPLES_MAX] UNCLEARED;
    struct field product = FIELD_ONE, inverse, scale;

    for (unsigned i = 0; i < n; i++) {
        before[i] = product;
        field_mul(path, &product, &addends[i].dxy, &product);
    }
    field_add(path, &product, &product, &product);
    field_invert(&product, &inverse);
    for (unsigned i = n; i-- > 0;) {
        field_mul(path, &inverse, &before[i], &scale);
        field_mul(path, &inverse, &addends[i].dxy, &inverse);
        finish(path, &scale, &addends[i]);
    }
}

void curve_multiples(enum field_path path, struct curve_point *point, unsigned n,
                     struct curve_addend *ret_multiples)
{
    MUST(n >= 2 && n <= CURVE_MULTIPLES_MAX);
    ret_multiples[0] = unfinished(point);
    finish_all(path, ret_multiples, 1);
    for (unsigned i = 1; i < n; i++) {
        curve_add(path, point, &ret_multiples[0], false);
        ret_multiples[i] = unfinished(point);
    }
    finish_all(path, ret_multiples + 1, n - 1);
}
