/*
 * field_mulx - sum, difference and product for x86-64 with BMI2 and ADX. Only field.h includes it.
 *
 * 2^256 is 38 modulo p, so whatever leaves the top limb comes back 38 times at the bottom. No block
 * needs more than 12 registers, which leaves enough for unoptimised and instrumented builds.
 */
#ifndef APM2_ED25519_FIELD_MULX_H
#define APM2_ED25519_FIELD_MULX_H

#define MULX_INLINE static inline __attribute__((always_inline))

/* clang-format off */

/* `first` and `next` are add and adc, or sub and sbb. If the first correction wraps around again,
 * the result lies within 38 of that end of the range, so the second stays in the lowest limb. */
#define MULX_WRAPPING(first, next)     \
    "mov 0(%[a]), %[r0]\n"             \
    "mov 8(%[a]), %[r1]\n"             \
    "mov 16(%[a]), %[r2]\n"            \
    "mov 24(%[a]), %[r3]\n"            \
    first " 0(%[b]), %[r0]\n"          \
    next " 8(%[b]), %[r1]\n"           \
    next " 16(%[b]), %[r2]\n"          \
    next " 24(%[b]), %[r3]\n"          \
    "sbb %[t], %[t]\n"                 \
    "and $38, %[t]\n"                  \
    first " %[t], %[r0]\n"             \
    next " $0, %[r1]\n"                \
    next " $0, %[r2]\n"                \
    next " $0, %[r3]\n"                \
    "sbb %[t], %[t]\n"                 \
    "and $38, %[t]\n"                  \
    first " %[t], %[r0]\n"

/* r0..r4 = a[0] * b */
#define MULX_FIRST_ROW                 \
    "mov 0(%[a]), %%rdx\n"             \
    "mulx 0(%[b]), %[r0], %[r1]\n"     \
    "mulx 8(%[b]), %[t], %[r2]\n"      \
    "add %[t], %[r1]\n"                \
    "mulx 16(%[b]), %[t], %[r3]\n"     \
    "adc %[t], %[r2]\n"                \
    "mulx 24(%[b]), %[t], %[r4]\n"     \
    "adc %[t], %[r3]\n"                \
    "adc $0, %[r4]\n"

/* w0..w3 += rdx * (x0..x3), with what exceeds them in `top`. `scratch` may be `top` or x0.
 * The low halves of the products ride on the carry flag, the high halves on the overflow flag. */
#define MULX_ACCUMULATE(x0, x1, x2, x3, w0, w1, w2, w3, scratch, top) \
    "xor %k[t], %k[t]\n"               \
    "mulx " x0 ", %[t], " scratch "\n" \
    "adcx %[t], " w0 "\n"              \
    "adox " scratch ", " w1 "\n"       \
    "mulx " x1 ", %[t], " scratch "\n" \
    "adcx %[t], " w1 "\n"              \
    "adox " scratch ", " w2 "\n"       \
    "mulx " x2 ", %[t], " scratch "\n" \
    "adcx %[t], " w2 "\n"              \
    "adox " scratch ", " w3 "\n"       \
    "mulx " x3 ", %[t], " top "\n"     \
    "adcx %[t], " w3 "\n"              \
    "mov $0, %k[t]\n"                  \
    "adox %[t], " top "\n"             \
    "adcx %[t], " top "\n"

#define MULX_ROW(offset, w0, w1, w2, w3, top) \
    "mov " offset "(%[a]), %%rdx\n"           \
    MULX_ACCUMULATE("0(%[b])", "8(%[b])", "16(%[b])", "24(%[b])", w0, w1, w2, w3, top, top)

/* r0..r3 += 38 * r4..r7 leaves at most 38 in r7. That and bit 255 count as multiples of
 * 2^255 = 19, and adding those to a number below 2^255 cannot overflow. */
#define MULX_REDUCE                    \
    "mov $38, %%edx\n"                 \
    MULX_ACCUMULATE("%[r4]", "%[r5]", "%[r6]", "%[r7]", \
                    "%[r0]", "%[r1]", "%[r2]", "%[r3]", "%[r4]", "%[r7]") \
    "btr $63, %[r3]\n"                 \
    "adc %[r7], %[r7]\n"               \
    "imul $19, %[r7], %[r7]\n"         \
    "add %[r7], %[r0]\n"               \
    "adc $0, %[r1]\n"                  \
    "adc $0, %[r2]\n"                  \
    "adc $0, %[r3]\n"

MULX_INLINE void field_add_mulx(const struct field *a, const struct field *b,
                                struct field *ret_sum)
{
    uint64_t r0, r1, r2, r3, t;

    __asm__(MULX_WRAPPING("add", "adc")
            : [r0] "=&r"(r0), [r1] "=&r"(r1), [r2] "=&r"(r2), [r3] "=&r"(r3), [t] "=&r"(t)
            : [a] "r"(a), [b] "r"(b)
            : "cc", "memory");
    *ret_sum = (struct field){{r0, r1, r2, r3}};
}

MULX_INLINE void field_sub_mulx(const struct field *a, const struct field *b,
                                struct field *ret_difference)
{
    uint64_t r0, r1, r2, r3, t;

    __asm__(MULX_WRAPPING("sub", "sbb")
            : [r0] "=&r"(r0), [r1] "=&r"(r1), [r2] "=&r"(r2), [r3] "=&r"(r3), [t] "=&r"(t)
            : [a] "r"(a), [b] "r"(b)
            : "cc", "memory");
    *ret_difference = (struct field){{r0, r1, r2, r3}};
}

MULX_INLINE void field_mul_mulx(const struct field *a, const struct field *b,
                                struct field *ret_product)
{
    uint64_t r0, r1, r2, r3, r4, r5, r6, r7, t;

    __asm__(MULX_FIRST_ROW
            MULX_ROW("8", "%[r1]", "%[r2]", "%[r3]", "%[r4]", "%[r5]")
            MULX_ROW("16", "%[r2]", "%[r3]", "%[r4]", "%[r5]", "%[r6]")
            MULX_ROW("24", "%[r3]", "%[r4]", "%[r5]", "%[r6]", "%[r7]")
            MULX_REDUCE
            : [r0] "=&r"(r0), [r1] "=&r"(r1), [r2] "=&r"(r2), [r3] "=&r"(r3), [r4] "=&r"(r4),
              [r5] "=&r"(r5), [r6] "=&r"(r6), [r7] "=&r"(r7), [t] "=&r"(t)
            : [a] "r"(a), [b] "r"(b)
            : "rdx", "cc", "memory");
    *ret_product = (struct field){{r0, r1, r2, r3}};
}

/* clang-format on */

#endif
