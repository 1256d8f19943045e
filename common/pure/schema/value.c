#include "common/pure/schema/value.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/pure/wire/wire_desc.h"

constexpr unsigned TAG_FLOAT64 = 0xcbu;
constexpr unsigned FLOAT64_BYTES = 9;
constexpr unsigned FRACTION_BITS = 52;
constexpr unsigned EXPONENT_MASK = 0x7ffu;
constexpr unsigned EXPONENT_BIAS = 1023;
constexpr unsigned BRIEF_TEXT_MAX = 48;
#define TWO_TO_63 9223372036854775808.0

static bool fits_int64(double real)
{
    return real >= -TWO_TO_63 && real < TWO_TO_63;
}

static uint64_t bits_of(double real)
{
    uint64_t bits = 0;

    memcpy(&bits, &real, sizeof(bits));
    return bits;
}

struct value_number value_number_of(double real)
{
    if (fits_int64(real) && !__builtin_islessgreater((double)(int64_t)real, real))
        return (struct value_number){.whole = (int64_t)real};
    return (struct value_number){.is_real = true, .real = real};
}

struct value_number value_read_number(struct reader *reader)
{
    uint64_t bits = 0;
    double real = 0;

    if ((size_t)(reader->end - reader->at) < FLOAT64_BYTES || reader->at[0] != TAG_FLOAT64)
        return (struct value_number){.whole = reader_i64(reader)};
    for (size_t i = 1; i < FLOAT64_BYTES; i++)
        bits = bits << 8 | reader->at[i];
    reader->at += FLOAT64_BYTES;
    memcpy(&real, &bits, sizeof(real));

    const bool is_finite = (bits >> FRACTION_BITS & EXPONENT_MASK) != EXPONENT_MASK;
    if (is_finite && value_number_of(real).is_real)
        return value_number_of(real);
    reader_fail(reader, is_finite ? WIRE_NOT_SHORTEST : WIRE_BAD_TYPE);
    return (struct value_number){0};
}

void value_write_number(struct writer *writer, struct value_number number)
{
    uint8_t bytes[FLOAT64_BYTES] = {TAG_FLOAT64};

    if (!number.is_real) {
        writer_i64(writer, number.whole);
        return;
    }
    for (size_t i = 1; i < FLOAT64_BYTES; i++)
        bytes[i] = (uint8_t)(bits_of(number.real) >> 8 * (FLOAT64_BYTES - 1 - i));
    writer_raw(writer, span_of(bytes, sizeof(bytes)));
}

/* They are never equal. Converting the integer instead would round it. */
static int compare_mixed(int64_t whole, double real)
{
    if (fits_int64(real) && whole != (int64_t)real)
        return whole < (int64_t)real ? -1 : 1;
    return real > 0 ? -1 : 1;
}

int value_number_compare(struct value_number a, struct value_number b)
{
    if (a.is_real && b.is_real)
        return (a.real > b.real) - (a.real < b.real);
    if (a.is_real)
        return -compare_mixed(b.whole, a.real);
    if (b.is_real)
        return compare_mixed(a.whole, b.real);
    return (a.whole > b.whole) - (a.whole < b.whole);
}

bool value_number_is_whole(struct value_number number)
{
    return !number.is_real || !fits_int64(number.real);
}

/* `divisor` is 1..INT64_MAX. */
static bool value_number_is_multiple(struct value_number number, uint64_t divisor)
{
    if (!number.is_real)
        return number.whole % (int64_t)divisor == 0;
    if (!value_number_is_whole(number))
        return false;

    /* The number is mantissa * 2^exponent, and the divisor is odd * 2^twos. */
    const uint64_t bits = bits_of(number.real), one = UINT64_C(1) << FRACTION_BITS;
    const uint64_t mantissa = one | (bits & (one - 1));
    const uint64_t exponent =
        (bits >> FRACTION_BITS & EXPONENT_MASK) - EXPONENT_BIAS - FRACTION_BITS;
    const uint64_t twos = (uint64_t)__builtin_ctzll(divisor);
    return mantissa % (divisor >> twos) == 0 &&
           twos <= exponent + (uint64_t)__builtin_ctzll(mantissa);
}

/* digits / scale, where the scale is a power of ten; 0: there is no such form. */
struct decimal {
    int64_t digits, scale;
};

/* Each operation is a single IEEE 754 one, so no compiler can fuse two. */
static struct decimal decimal_of(struct value_number number)
{
    if (!number.is_real)
        return (struct decimal){number.whole, 1};
    for (int64_t scale = 1; scale <= INT64_MAX / 10;) {
        scale *= 10;
        const double scaled = number.real * (double)scale;
        if (scaled >= 0x1p53 || scaled <= -0x1p53)
            break;
        for (int64_t digits = (int64_t)scaled - 1; digits <= (int64_t)scaled + 1; digits++)
            if (bits_of((double)digits / (double)scale) == bits_of(number.real))
                return (struct decimal){digits, scale};
    }
    return (struct decimal){0, 0};
}

bool value_number_divides(struct value_number divisor, struct value_number number)
{
    if (!divisor.is_real)
        return value_number_is_multiple(number, (uint64_t)divisor.whole);
    struct decimal unit = decimal_of(divisor), own = {0, 1};
    if (!value_number_is_whole(number)) {
        own = decimal_of(number);
        number = (struct value_number){.whole = own.digits};
    }
    if (own.scale == 0 || own.scale > unit.scale)
        return false;
    for (; own.scale < unit.scale; own.scale *= 10) {
        unit.digits /= unit.digits % 2 == 0 ? 2 : 1;
        unit.digits /= unit.digits % 5 == 0 ? 5 : 1;
    }
    return value_number_is_multiple(number, (uint64_t)unit.digits);
}

struct value_number_text value_number_text(struct value_number number)
{
    struct value_number_text result;

    if (number.is_real)
        (void)snprintf(result.text, sizeof(result.text), "%.15g", number.real);
    else
        (void)snprintf(result.text, sizeof(result.text), "%" PRId64, number.whole);
    return result;
}

struct value_brief value_brief(struct span value)
{
    struct reader reader = reader_of(value);
    const enum reader_type kind = reader_peek(&reader);
    const struct value_number_text number = value_number_text(value_read_number(&reader));
    const char *word = number.text;
    struct value_brief brief;
    struct span text;

    if (value_as_text(value, &text)) {
        const size_t shown = text.size < BRIEF_TEXT_MAX ? text.size : BRIEF_TEXT_MAX;
        (void)snprintf(brief.text, sizeof(brief.text), "\"%.*s%s\"", (int)shown,
                       (const char *)text.data, shown < text.size ? "..." : "");
        return brief;
    }
    reader = reader_of(value);
    if (kind == READER_NIL)
        word = "null";
    else if (kind == READER_BOOL)
        word = reader_bool(&reader) ? "true" : "false";
    else if (kind == READER_ARRAY || kind == READER_MAP)
        word = kind == READER_ARRAY ? "[...]" : "{...}";
    (void)snprintf(brief.text, sizeof(brief.text), "%s", word);
    return brief;
}

struct span value_take(struct reader *reader)
{
    const uint8_t *start = reader->at;

    reader_skip(reader, VALUE_DOCUMENT_DEPTH_MAX);
    return span_of(start, (size_t)(reader->at - start));
}

struct span value_field(struct span map, struct span name)
{
    struct reader reader = reader_of(map);

    for (uint32_t n = reader_map(&reader, UINT32_MAX); n > 0; n--) {
        const struct span key = reader_str(&reader, SIZE_MAX);
        const struct span value = value_take(&reader);
        if (span_eq(key, name))
            return value;
    }
    return (struct span){nullptr, 0};
}

struct span value_member(struct span map, const char *name)
{
    return value_field(map, span_of(name, strlen(name)));
}

bool value_is_text(struct span text, const char *word)
{
    return text.size == strlen(word) && (text.size == 0 || memcmp(text.data, word, text.size) == 0);
}

bool value_as_text(struct span value, struct span *ret_text)
{
    struct reader reader = reader_of(value);
    const struct span text = reader_str(&reader, SIZE_MAX);

    if (reader.verdict != WIRE_OK)
        return false;
    *ret_text = text;
    return true;
}

enum reader_type value_kind(struct span value)
{
    const struct reader reader = reader_of(value);

    return reader_peek(&reader);
}
