/*
 * wire_quick - inline forms of the reader and the writer, for code that runs for every event.
 *
 * Pure. Each function handles the usual short value itself, and leaves every other case, and every
 * error, to its namesake in wire.h. So both forms give the same values, bytes and verdicts.
 * The namesake works on a copy, so that the compiler can keep the caller's reader or writer in
 * registers.
 */
#ifndef APM2_WIRE_QUICK_H
#define APM2_WIRE_QUICK_H

#include <endian.h>

#include "common/pure/wire/wire.h"

#define QUICK static inline __attribute__((always_inline))

/* msgpack's first bytes. A fix format holds its size in the low bits. */
enum {
    QUICK_FIXMAP = 0x80,
    QUICK_FIXARRAY = 0x90,
    QUICK_FIXSTR = 0xa0,
    QUICK_BIN8 = 0xc4,
    QUICK_UINT8 = 0xcc,
    QUICK_UINT64 = 0xcf,
};
#define QUICK_FIXSTR_MAX 31u
#define QUICK_FIXARRAY_MAX 15u
#define QUICK_FIXMAP_MAX 15u
#define QUICK_U64_BYTES 9u
#define QUICK_HIGH_BITS UINT64_C(0x8080808080808080)

/* ---- short texts, without a call of the C library ---- */

QUICK uint64_t quick_load(const uint8_t *bytes, size_t size)
{
    uint64_t word = 0;

    memcpy(&word, bytes, size);
    return word;
}

/* A word in which every byte is one of the text's, and each of those occurs. 0 < size <= 8. */
QUICK uint64_t quick_fold(const uint8_t *text, size_t size)
{
    if (size >= 4)
        return quick_load(text, 4) | quick_load(text + size - 4, 4) << 32;
    uint64_t half = text[0] * 0x0101u | (uint32_t)text[size / 2] << 16;
    half |= (uint64_t)text[size - 1] << 24;
    return half | half << 32;
}

QUICK bool quick_is_ascii(const uint8_t *text, size_t size)
{
    if (size <= 8)
        return size == 0 || (quick_fold(text, size) & QUICK_HIGH_BITS) == 0;
    uint64_t bits = quick_load(text + size - 8, 8);
    for (size_t i = 0; i + 8 < size; i += 8)
        bits |= quick_load(text + i, 8);
    return (bits & QUICK_HIGH_BITS) == 0;
}

QUICK bool quick_eq(struct span a, struct span b)
{
    if (a.size != b.size || a.size == 0 || a.size > 16)
        return span_eq(a, b);
    if (a.size <= 8)
        return quick_fold(a.data, a.size) == quick_fold(b.data, a.size);
    return quick_load(a.data, 8) == quick_load(b.data, 8) &&
           quick_load(a.data + a.size - 8, 8) == quick_load(b.data + a.size - 8, 8);
}

QUICK void quick_copy_ends(uint8_t *out, struct span bytes, size_t size)
{
    memcpy(out, bytes.data, size);
    memcpy(out + bytes.size - size, bytes.data + bytes.size - size, size);
}

QUICK void quick_copy(uint8_t *out, struct span bytes)
{
    if (bytes.size >= 16 && bytes.size <= 32)
        quick_copy_ends(out, bytes, 16);
    else if (bytes.size >= 8 && bytes.size < 16)
        quick_copy_ends(out, bytes, 8);
    else if (bytes.size >= 4 && bytes.size < 8)
        quick_copy_ends(out, bytes, 4);
    else if (bytes.size > 0)
        memcpy(out, bytes.data, bytes.size);
}

/* ---- reading ---- */

QUICK struct reader quick_reader(struct span bytes)
{
    if (bytes.size == 0)
        return reader_of(bytes);
    return (struct reader){bytes.data, bytes.data + bytes.size, WIRE_OK};
}

QUICK size_t quick_left(const struct reader *reader)
{
    return (size_t)(reader->end - reader->at);
}

/* For a walk over many short elements. Each is found through the head of the one before, so the
 * processor cannot read ahead by itself. */
QUICK void quick_read_ahead(const struct reader *reader)
{
    enum { LINE = 64, AHEAD = 16 * LINE };

    if (quick_left(reader) <= AHEAD + 2 * LINE)
        return;
    __builtin_prefetch(reader->at + AHEAD);
    __builtin_prefetch(reader->at + AHEAD + LINE);
    __builtin_prefetch(reader->at + AHEAD + LINE + LINE);
}

QUICK struct span quick_take(struct reader *reader, size_t head_size, size_t size)
{
    const struct span bytes = {reader->at + head_size, size};

    reader->at += head_size + size;
    return bytes;
}

QUICK uint64_t quick_read_u64(struct reader *reader)
{
    size_t left = quick_left(reader);

    if (left > 0 && reader->at[0] < QUICK_FIXMAP)
        return *reader->at++;
    if (left >= QUICK_U64_BYTES && reader->at[0] >= QUICK_UINT8 && reader->at[0] <= QUICK_UINT64) {
        unsigned size = 1u << (reader->at[0] - QUICK_UINT8);
        uint64_t value = be64toh(quick_load(reader->at + 1, 8)) >> (64 - 8 * size);
        if (value >= QUICK_FIXMAP && value >> (4 * size) != 0) { /* in its shortest form */
            reader->at += 1 + size;
            return value;
        }
    }
    struct reader copy = *reader;
    const uint64_t value = reader_u64(&copy);
    *reader = copy;
    return value;
}

QUICK struct span quick_read_str(struct reader *reader, size_t max)
{
    size_t left = quick_left(reader);
    size_t size = left > 0 ? (size_t)reader->at[0] - QUICK_FIXSTR : SIZE_MAX;

    if (size <= QUICK_FIXSTR_MAX && size < left && size <= max &&
        quick_is_ascii(reader->at + 1, size))
        return quick_take(reader, 1, size);
    struct reader copy = *reader;
    const struct span text = reader_str(&copy, max);
    *reader = copy;
    return text;
}

QUICK struct span quick_read_bin(struct reader *reader, size_t max)
{
    size_t left = quick_left(reader);

    if (left >= 2 && reader->at[0] == QUICK_BIN8 && reader->at[1] <= left - 2 &&
        reader->at[1] <= max)
        return quick_take(reader, 2, reader->at[1]);
    struct reader copy = *reader;
    const struct span bytes = reader_bin(&copy, max);
    *reader = copy;
    return bytes;
}

QUICK uint32_t quick_read_array(struct reader *reader, uint32_t max)
{
    size_t left = quick_left(reader);
    uint32_t n = left > 0 ? (uint32_t)reader->at[0] - QUICK_FIXARRAY : UINT32_MAX;

    if (n <= QUICK_FIXARRAY_MAX && n < left && n <= max) {
        reader->at++;
        return n;
    }
    struct reader copy = *reader;
    n = reader_array(&copy, max);
    *reader = copy;
    return n;
}

/* ---- writing ---- */

QUICK bool quick_has_room(const struct writer *writer, size_t size)
{
    return !writer->overflow && size <= writer->capacity - writer->size;
}

/* May change bytes behind the value, within the writer's capacity. */
QUICK void quick_write_u64(struct writer *writer, uint64_t value)
{
    if (!quick_has_room(writer, QUICK_U64_BYTES)) {
        struct writer copy = *writer;
        writer_u64(&copy, value);
        *writer = copy;
        return;
    }
    uint8_t *out = writer->out + writer->size;
    if (value < QUICK_FIXMAP) {
        writer->size++;
        out[0] = (uint8_t)value;
        return;
    }
    unsigned order = (unsigned)((value > UINT8_MAX) + (value > UINT16_MAX) + (value > UINT32_MAX));
    const uint64_t bytes = htobe64(value << (64 - (8u << order)));
    writer->size += 1 + (1u << order);
    out[0] = (uint8_t)(QUICK_UINT8 + order);
    memcpy(out + 1, &bytes, sizeof(bytes));
}

QUICK void quick_write_str(struct writer *writer, struct span text)
{
    if (text.size > QUICK_FIXSTR_MAX || !quick_has_room(writer, 1 + text.size)) {
        struct writer copy = *writer;
        writer_str(&copy, text);
        *writer = copy;
        return;
    }
    uint8_t *out = writer->out + writer->size;
    writer->size += 1 + text.size;
    out[0] = (uint8_t)(QUICK_FIXSTR + text.size);
    quick_copy(out + 1, text);
}

QUICK void quick_write_bin(struct writer *writer, struct span bytes)
{
    if (bytes.size > UINT8_MAX || !quick_has_room(writer, 2 + bytes.size)) {
        struct writer copy = *writer;
        writer_bin(&copy, bytes);
        *writer = copy;
        return;
    }
    uint8_t *out = writer->out + writer->size;
    writer->size += 2 + bytes.size;
    out[0] = QUICK_BIN8;
    out[1] = (uint8_t)bytes.size;
    quick_copy(out + 2, bytes);
}

QUICK void quick_write_array(struct writer *writer, uint32_t n)
{
    if (n > QUICK_FIXARRAY_MAX || !quick_has_room(writer, 1)) {
        struct writer copy = *writer;
        writer_array(&copy, n);
        *writer = copy;
        return;
    }
    writer->out[writer->size++] = (uint8_t)(QUICK_FIXARRAY + n);
}

/* A bin that is encoded where it will stand. The writer ends with an empty bin, and the caller has
 * put `size` bytes behind that, within the capacity. They become its content. */
void writer_fill_bin(struct writer *writer, size_t size);

#endif
