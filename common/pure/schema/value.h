/*
 * value - a JSON value as canonical msgpack: the form of payloads and of definitions.
 *
 * Pure. Each JSON value has exactly one form, so equal values have equal bytes:
 *
 *   - nil, booleans, UTF-8 strings, arrays and maps, all with their shortest header;
 *   - a map's keys are strings in strictly ascending order of their bytes;
 *   - a whole number that fits into int64_t is an integer in its shortest form, so 1.0 is 1;
 *   - any other number is a finite float 64.
 *
 * There is no bin. Bytes are strings of hex digits, so a conversion needs no schema.
 */
#ifndef APM2_SCHEMA_VALUE_H
#define APM2_SCHEMA_VALUE_H

#include "common/pure/schema/fault.h"
#include "common/pure/wire/wire.h"

/* The limits of a payload. Every array, map and member's value counts as one value. */
#define VALUE_BYTES_MAX 32768u
#define VALUE_DEPTH_MAX 16u
#define VALUE_COUNT_MAX 4096u
/* A definition may nest deeper, and only its size limits the number of its values. */
#define VALUE_DOCUMENT_DEPTH_MAX 32u

/* Is it one canonical value within these limits? */
bool value_check(struct span bytes, struct schema_fault *ret_fault);
/* The same within the limits of a definition, which a payload meets too. */
bool value_check_document(struct span bytes, struct schema_fault *ret_fault);

/* The order of a map's keys. */
static inline int value_compare(struct span a, struct span b)
{
    const size_t common = a.size < b.size ? a.size : b.size;
    size_t n = 0;

    for (; n < common && n < 4; n++) /* most comparisons end here, without a call */
        if (a.data[n] != b.data[n])
            return a.data[n] < b.data[n] ? -1 : 1;
    const int order = common > n ? memcmp(a.data, b.data, common) : 0;
    return order != 0 ? order : u64_cmp(a.size, b.size);
}

struct value_number {
    bool is_real;
    int64_t whole;
    double real; /* has a fraction, or lies outside int64_t */
};

/* `real` is finite. */
struct value_number value_number_of(double real);
/* Fails the reader at anything but a canonical number. */
struct value_number value_read_number(struct reader *reader);
void value_write_number(struct writer *writer, struct value_number number);
/* Exact, also between an integer and a real. */
int value_number_compare(struct value_number a, struct value_number b);
bool value_number_is_whole(struct value_number number);
/* Is the number a multiple of the positive divisor? A fraction counts as the shortest decimal that
 * rounds to it, so 19.99 is a multiple of 0.01. False if either needs more than 18 places or 53
 * bits of digits. */
bool value_number_divides(struct value_number divisor, struct value_number number);

/* For messages: a real is rounded to 15 digits. */
struct value_number_text {
    char text[32];
};
struct value_number_text value_number_text(struct value_number number);

/* For messages: a scalar as JSON, perhaps cut, and [...] or {...} for anything else. */
struct value_brief {
    char text[56];
};
struct value_brief value_brief(struct span value);

/* The bytes of the next value, which is known to be canonical. */
struct span value_take(struct reader *reader);
/* The value of a canonical map's member. Empty: it has none of this name, or is no map. */
struct span value_member(struct span map, const char *name);
struct span value_field(struct span map, struct span name);
enum reader_type value_kind(struct span value);
/* False: the value is no string. */
bool value_as_text(struct span value, struct span *ret_text);
bool value_is_text(struct span text, const char *word);

#endif
