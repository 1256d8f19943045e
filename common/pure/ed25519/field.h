/*
 * field - numbers modulo p = 2^255 - 19.
 *
 * An element is any number below 2^256, in four limbs with the lowest first. Every function takes
 * all of them, so no caller has to track bounds. An output may be one of the inputs. Nothing here
 * runs in constant time: never pass a secret.
 */
#ifndef APM2_ED25519_FIELD_H
#define APM2_ED25519_FIELD_H

#include <stdint.h>

#define FIELD_LIMBS 4u
#define FIELD_BYTES 32u

struct field {
    uint64_t limb[FIELD_LIMBS];
};

#define FIELD_ZERO ((struct field){{0}})
#define FIELD_ONE ((struct field){{1}})

/* Which instructions do the arithmetic. The results are the same. */
enum field_path {
    FIELD_PORTABLE,
    FIELD_MULX, /* x86-64; only for a processor that has BMI2 and ADX */
};

void field_add_portable(const struct field *a, const struct field *b, struct field *ret_sum);
void field_sub_portable(const struct field *a, const struct field *b, struct field *ret_difference);
void field_mul_portable(const struct field *a, const struct field *b, struct field *ret_product);

#if defined(__x86_64__) && defined(__LP64__)
#include "common/pure/ed25519/field_mulx.h"
#define FIELD_HAS_MULX 1
#define FIELD_ON(path, name, ...)                                                                  \
    ((path) == FIELD_MULX ? name##_mulx(__VA_ARGS__) : name##_portable(__VA_ARGS__))
#else
#define FIELD_HAS_MULX 0
#define FIELD_ON(path, name, ...) ((void)(path), name##_portable(__VA_ARGS__))
#endif

#define field_add(path, a, b, ret_sum) FIELD_ON(path, field_add, a, b, ret_sum)
#define field_sub(path, a, b, ret_difference) FIELD_ON(path, field_sub, a, b, ret_difference)
#define field_mul(path, a, b, ret_product) FIELD_ON(path, field_mul, a, b, ret_product)

/* 1 / a, and 0 for 0. */
void field_invert(const struct field *a, struct field *ret_inverse);
/* One of the square roots of top / bottom. False if there is none. `bottom` must not be 0. */
bool field_root(enum field_path path, const struct field *top, const struct field *bottom,
                struct field *ret_root);

/* The same element as a number below p. */
struct field field_reduced(const struct field *a);
bool field_eq(const struct field *a, const struct field *b);
/* Compares the numbers as they are, without reducing them. */
bool field_is_below(const struct field *a, const struct field *b);

/* All 256 bits, little endian, without reducing them. */
struct field field_from_bytes(const uint8_t bytes[FIELD_BYTES]);
void field_to_bytes(const struct field *a, uint8_t ret_bytes[FIELD_BYTES]);

#endif
