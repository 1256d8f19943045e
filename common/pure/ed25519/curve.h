/*
 * curve - points of the curve of Ed25519: -x^2 + y^2 = 1 + d x^2 y^2.
 *
 * The formulas are those of Hisil, Wong, Carter and Dawson for extended coordinates. On this curve
 * they hold for all points, also for equal and opposite ones and those of small order.
 */
#ifndef APM2_ED25519_CURVE_H
#define APM2_ED25519_CURVE_H

#include "common/pure/ed25519/field.h"

#define CURVE_MULTIPLES_MAX 128u

/* The point (x / z, y / z), with t = x y / z. */
struct curve_point {
    struct field x, y, z, t;
};

/* A point prepared for additions. Halving the first two saves each addition a doubling of z. */
struct curve_addend {
    struct field halves[2]; /* (y + x) / 2 and (y - x) / 2; the negative point has them swapped */
    struct field dxy;
};

#define CURVE_NEUTRAL ((struct curve_point){.y = {{1}}, .z = {{1}}})

extern const struct curve_point curve_base;

/* Is y below p, and not that of a point of small order? Whether a point has this y is left open. */
bool curve_is_admissible(const uint8_t encoding[FIELD_BYTES]);
/* For an admissible encoding. False: no point has this y. */
bool curve_decode(enum field_path path, const uint8_t encoding[FIELD_BYTES],
                  struct curve_point *ret_point);
void curve_encode(enum field_path path, const struct curve_point *point,
                  uint8_t ret_encoding[FIELD_BYTES]);

/* Adds the addend to the point, or subtracts it. */
void curve_add(enum field_path path, struct curve_point *point, const struct curve_addend *addend,
               bool is_subtracted);
void curve_double(enum field_path path, struct curve_point *point);

/* Writes 1, 2, ... n times the point, and leaves n times the point in it. */
void curve_multiples(enum field_path path, struct curve_point *point, unsigned n,
                     struct curve_addend *ret_multiples);

#endif
