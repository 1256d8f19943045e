#include "common/pure/wire/wire.h"

#include "common/pure/base/hash.h"
#include "common/pure/wire/wire_quick.h"
#include "tests/support/unit.h"

/* What is read, and what it is worth as a number: the value, a size or a count. */
enum op { U64, I64, BOOL, STR, BIN, ARRAY, MAP, SKIP };

constexpr unsigned MAX = 300; /* for texts, bytes and counts */
constexpr unsigned DEPTH = 3; /* for skips */

static int64_t read_as(enum op op, struct reader *reader)
{
    switch (op) {
    case U64:
        return (int64_t)reader_u64(reader);
    case I64:
        return reader_i64(reader);
    case BOOL:
        return reader_bool(reader);
    case STR:
        return (int64_t)reader_str(reader, MAX).size;
    case BIN:
        return (int64_t)reader_bin(reader, MAX).size;
    case ARRAY:
        return reader_array(reader, MAX);
    case MAP:
        return reader_map(reader, MAX);
    case SKIP:
        reader_skip(reader, DEPTH);
        return 0;
    }
    return -1;
}

static const struct row {
    const char *hex;
    enum op op;
    enum wire_verdict want;
    int64_t value;
} rows[] = {
    {"00", U64, WIRE_OK, 0},
    {"7f", U64, WIRE_OK, 127},
    {"cc80", U64, WIRE_OK, 128},
    {"cc7f", U64, WIRE_NOT_SHORTEST, 0},
    {"cd0100", U64, WIRE_OK, 256},
    {"cd00ff", U64, WIRE_NOT_SHORTEST, 0},
    {"ce00010000", U64, WIRE_OK, 65536},
    {"ce0000ffff", U64, WIRE_NOT_SHORTEST, 0},
    {"cf0000000100000000", U64, WIRE_OK, INT64_C(1) << 32},
    {"cf00000000ffffffff", U64, WIRE_NOT_SHORTEST, 0},
    {"cfffffffffffffffff", U64, WIRE_OK, -1},
    {"cf00000001000000", U64, WIRE_TRUNCATED, 0},
    {"", U64, WIRE_TRUNCATED, 0},
    {"ff", U64, WIRE_BAD_TYPE, 0},
    {"c1", U64, WIRE_BAD_TYPE, 0},
    {"2a", I64, WIRE_OK, 42},
    {"cf7fffffffffffffff", I64, WIRE_OK, INT64_MAX},
    {"cf8000000000000000", I64, WIRE_OVER_LIMIT, 0},
    {"ff", I64, WIRE_OK, -1},
    {"e0", I64, WIRE_OK, -32},
    {"d0df", I64, WIRE_OK, -33},
    {"d0e0", I64, WIRE_NOT_SHORTEST, 0},
    {"d02a", I64, WIRE_NOT_SHORTEST, 0},
    {"d080", I64, WIRE_OK, -128},
    {"d1ff7f", I64, WIRE_OK, -129},
    {"d1ff80", I64, WIRE_NOT_SHORTEST, 0},
    {"d2ffff7fff", I64, WIRE_OK, -32769},
    {"d2ffff8000", I64, WIRE_NOT_SHORTEST, 0},
    {"d3ffffffff7fffffff", I64, WIRE_OK, INT64_C(-2147483649)},
    {"d3ffffffff80000000", I64, WIRE_NOT_SHORTEST, 0},
    {"d38000000000000000", I64, WIRE_OK, INT64_MIN},
    {"d1ff", I64, WIRE_TRUNCATED, 0},
    {"a0", I64, WIRE_BAD_TYPE, 0},
    {"c3", BOOL, WIRE_OK, 1},
    {"c2", BOOL, WIRE_OK, 0},
    {"01", BOOL, WIRE_BAD_TYPE, 0},
    {"a3616263", STR, WIRE_OK, 3},
    {"a36162", STR, WIRE_TRUNCATED, 0},
    {"c403616263", STR, WIRE_BAD_TYPE, 0},
    {"da012d", STR, WIRE_OVER_LIMIT, 0},
    {"da00ff", STR, WIRE_NOT_SHORTEST, 0},
    {"dbffffffff", STR, WIRE_OVER_LIMIT, 0},
    {"a2c3a9", STR, WIRE_OK, 2},
    {"a1c3", STR, WIRE_BAD_UTF8, 0},
    {"a180", STR, WIRE_BAD_UTF8, 0},
    {"a2c080", STR, WIRE_BAD_UTF8, 0},     /* overlong */
    {"a3e08080", STR, WIRE_BAD_UTF8, 0},   /* overlong */
    {"a3eda080", STR, WIRE_BAD_UTF8, 0},   /* a surrogate */
    {"a3ed9fbf", STR, WIRE_OK, 3},         /* the last before them */
    {"a3e28228", STR, WIRE_BAD_UTF8, 0},   /* third byte is no continuation */
    {"a4f0808080", STR, WIRE_BAD_UTF8, 0}, /* overlong */
    {"a4f48fbfbf", STR, WIRE_OK, 4},       /* U+10FFFF */
    {"a4f4908080", STR, WIRE_BAD_UTF8, 0}, /* above it */
    {"a4f5808080", STR, WIRE_BAD_UTF8, 0},
    {"c400", BIN, WIRE_OK, 0},
    {"c402ffff", BIN, WIRE_OK, 2},
    {"c402ff", BIN, WIRE_TRUNCATED, 0},
    {"c50010", BIN, WIRE_NOT_SHORTEST, 0},
    {"c60000ffff", BIN, WIRE_NOT_SHORTEST, 0},
    {"a0", BIN, WIRE_BAD_TYPE, 0},
    {"920102", ARRAY, WIRE_OK, 2},
    {"9201", ARRAY, WIRE_TRUNCATED, 0},
    {"dc000f", ARRAY, WIRE_NOT_SHORTEST, 0},
    {"ddffffffff", ARRAY, WIRE_OVER_LIMIT, 0},
    {"810102", MAP, WIRE_OK, 1},
    {"8101", MAP, WIRE_TRUNCATED, 0},
    {"dfffffffff", MAP, WIRE_OVER_LIMIT, 0},
    {"90", MAP, WIRE_BAD_TYPE, 0},
    {"c0", SKIP, WIRE_OK, 0},
    {"9181a1619190", SKIP, WIRE_OVER_LIMIT, 0}, /* four deep */
    {"9181a16190", SKIP, WIRE_OK, 0},           /* three deep */
    {"91cc05", SKIP, WIRE_NOT_SHORTEST, 0},
    {"cb0000000000000000", SKIP, WIRE_OK, 0},
    {"ca000000", SKIP, WIRE_TRUNCATED, 0},
    {"d8000102030405060708090a0b0c0d0e0f10", SKIP, WIRE_OK, 0},
    {"c7020001ff", SKIP, WIRE_OK, 0},
    {"c9ffffffff00", SKIP, WIRE_TRUNCATED, 0},
    {"c1", SKIP, WIRE_BAD_TYPE, 0},
    {"ddffffffff", SKIP, WIRE_TRUNCATED, 0},
    {"dfffffffff", SKIP, WIRE_TRUNCATED, 0},
};

START_TEST(values_and_verdicts)
{
    const struct row *row = &rows[_i];
    uint8_t bytes[64];
    size_t size = strlen(row->hex) / 2;
    ck_assert(hex_decode(row->hex, size, bytes));

    struct reader reader = reader_of(span_of(bytes, size));
    int64_t value = read_as(row->op, &reader);
    ck_assert_msg(reader.verdict == row->want, "%s: got \"%s\", want \"%s\"", row->hex,
                  wire_verdict_text(reader.verdict), wire_verdict_text(row->want));
    ck_assert_msg(value == row->value, "%s: got %lld", row->hex, (long long)value);
}
END_TEST

START_TEST(the_first_verdict_stays)
{
    static const uint8_t bytes[] = {0xcc, 0x05, 0x07, 0xa1, 'a'};
    struct reader reader = reader_of(span_of(bytes, sizeof(bytes)));

    ck_assert_uint_eq(reader_u64(&reader), 0);
    ck_assert_uint_eq(reader_u64(&reader), 0);
    ck_assert_uint_eq(reader_str(&reader, MAX).size, 0);
    ck_assert_int_eq(reader_peek(&reader), READER_OTHER);
    ck_assert_int_eq(reader.verdict, WIRE_NOT_SHORTEST);
    ck_assert(!reader_is_done(&reader));
}
END_TEST

START_TEST(integers_come_back)
{
    for (unsigned shift = 0; shift < 64; shift++) {
        for (int64_t off = -2; off <= 2; off++) {
            int64_t value = (int64_t)((UINT64_C(1) << shift) + (uint64_t)off);
            int64_t negative = (int64_t)(0 - (uint64_t)value);
            uint8_t out[32];
            struct writer writer = writer_of(out, sizeof(out));
            writer_i64(&writer, value);
            writer_i64(&writer, negative);
            writer_u64(&writer, (uint64_t)value);
            ck_assert(!writer.overflow);

            struct reader reader = reader_of(span_of(out, writer.size));
            ck_assert_int_eq(reader_i64(&reader), value);
            ck_assert_int_eq(reader_i64(&reader), negative);
            ck_assert_uint_eq(reader_u64(&reader), (uint64_t)value);
            ck_assert(reader_is_done(&reader));
        }
    }
}
END_TEST

START_TEST(lengths_come_back)
{
    static const size_t sizes[] = {0, 15, 16, 31, 32, 255, 256, 65535, 65536};
    static uint8_t zeros[65536];
    static uint8_t out[4 * sizeof(zeros)];

    for (size_t i = 0; i < N_ELEMENTS(sizes); i++) {
        struct span bytes = span_of(zeros, sizes[i]);
        struct writer writer = writer_of(out, sizeof(out));
        writer_str(&writer, bytes);
        writer_bin(&writer, bytes);
        writer_array(&writer, (uint32_t)sizes[i]);
        for (size_t n = 0; n < sizes[i]; n++)
            writer_nil(&writer);
        writer_map(&writer, 1);
        writer_bool(&writer, true);
        writer_bool(&writer, false);
        ck_assert(!writer.overflow);

        struct reader reader = reader_of(span_of(out, writer.size));
        ck_assert_uint_eq(reader_str(&reader, SIZE_MAX).size, sizes[i]);
        ck_assert_uint_eq(reader_bin(&reader, SIZE_MAX).size, sizes[i]);
        reader_skip(&reader, DEPTH);
        ck_assert_uint_eq(reader_map(&reader, 1), 1);
        ck_assert(reader_bool(&reader));
        ck_assert(!reader_bool(&reader));
        ck_assert(reader_is_done(&reader));
    }
}
END_TEST

START_TEST(overflow_is_sticky)
{
    uint8_t out[5] = {0};
    struct writer writer = writer_of(out, 4);

    writer_u64(&writer, 1);
    writer_bin(&writer, span_of("abc", 3));
    ck_assert(writer.overflow);
    size_t size = writer.size;
    writer_u64(&writer, 2); /* would fit */
    ck_assert(writer.overflow);
    ck_assert_uint_eq(writer.size, size);
    ck_assert_uint_eq(out[4], 0);
}
END_TEST

/* ---- the inline forms do the same ---- */

static bool are_same_spans(struct span a, struct span b)
{
    return a.data == b.data && a.size == b.size;
}

static bool read_alike(struct span bytes, uint32_t max)
{
    struct reader slow[4], quick[4];

    for (size_t i = 0; i < N_ELEMENTS(slow); i++) {
        slow[i] = reader_of(bytes);
        quick[i] = quick_reader(bytes);
    }
    bool is_same = reader_u64(&slow[0]) == quick_read_u64(&quick[0]) &&
                   are_same_spans(reader_str(&slow[1], max), quick_read_str(&quick[1], max)) &&
                   are_same_spans(reader_bin(&slow[2], max), quick_read_bin(&quick[2], max)) &&
                   reader_array(&slow[3], max) == quick_read_array(&quick[3], max);
    for (size_t i = 0; i < N_ELEMENTS(slow); i++)
        is_same = is_same && slow[i].at == quick[i].at && slow[i].verdict == quick[i].verdict;
    return is_same;
}

/* Every first byte, then zeros with one other byte anywhere, cut at every length. */
START_TEST(quick_reads_give_the_same_values_and_verdicts)
{
    static const uint8_t odd[] = {0x01, 0x08, 0x7f, 0x80};
    uint8_t bytes[34];

    for (size_t at = 1; at < sizeof(bytes); at++) {
        for (size_t i = 0; i < 256 * N_ELEMENTS(odd); i++) {
            memset(bytes, 0, sizeof(bytes));
            bytes[0] = (uint8_t)i;
            bytes[at] = odd[i / 256];
            for (size_t size = at - 1; size <= sizeof(bytes); size++)
                if (!read_alike(span_of(bytes, size), size % 3 == 0 ? 7 : MAX))
                    ck_abort_msg("%02x, %02x at %zu, of %zu", bytes[0], bytes[at], at, size);
        }
    }
}
END_TEST

static bool write_alike(uint64_t number, struct span bytes, size_t capacity)
{
    uint8_t slow_bytes[700], quick_bytes[sizeof(slow_bytes) + 1] = {0};
    struct writer slow = writer_of(slow_bytes, capacity), quick = writer_of(quick_bytes, capacity);

    quick_bytes[capacity] = 0x5a;
    writer_array(&slow, (uint32_t)bytes.size);
    writer_u64(&slow, number);
    writer_str(&slow, bytes);
    writer_bin(&slow, bytes);
    quick_write_array(&quick, (uint32_t)bytes.size);
    quick_write_u64(&quick, number);
    quick_write_str(&quick, bytes);
    quick_write_bin(&quick, bytes);
    return quick_bytes[capacity] == 0x5a && slow.overflow == quick.overflow &&
           span_eq(span_of(slow_bytes, slow.size), span_of(quick_bytes, quick.size));
}

START_TEST(quick_writes_give_the_same_bytes)
{
    uint8_t bytes[260];

    for (size_t i = 0; i < sizeof(bytes); i++)
        bytes[i] = (uint8_t)(i + 1);
    for (size_t size = 0; size < sizeof(bytes); size++) {
        uint64_t number = (UINT64_C(1) << size / 2 % 64) - size % 2;
        for (size_t capacity = 0; capacity < 2 * size + 24; capacity++)
            if (!write_alike(number, span_of(bytes, size), capacity))
                ck_abort_msg("%zu bytes into %zu", size, capacity);
    }
}
END_TEST

START_TEST(quick_comparisons_see_every_byte)
{
    uint8_t a[20] = {0}, b[sizeof(a)] = {0};

    for (size_t size = 0; size <= sizeof(a); size++) {
        for (size_t at = 0; at < sizeof(a); b[at++] = 0) {
            b[at] = 1;
            ck_assert_int_eq(quick_eq(span_of(a, size), span_of(b, size)), at >= size);
        }
    }
    ck_assert(!quick_eq(span_of(a, 3), span_of(a, 4)));
}
END_TEST

START_TEST(a_bin_written_in_place_gets_its_shortest_head)
{
    static const size_t sizes[] = {0, 1, 255, 256, 65535, 65536};
    static uint8_t content[65536], want[sizeof(content) + 5], got[sizeof(want)];
    const size_t size = sizes[_i];
    struct writer slow = writer_of(want, sizeof(want));

    randombytes_buf_deterministic(content, sizeof(content), (uint8_t[randombytes_SEEDBYTES]){1});
    writer_bin(&slow, span_of(content, size));
    for (size_t capacity = size + 2; capacity <= slow.size; capacity++) {
        struct writer writer = writer_of(got, capacity);
        writer_bin(&writer, span_of(nullptr, 0));
        memcpy(got + writer.size, content, size);
        writer_fill_bin(&writer, size);
        ck_assert_int_eq(writer.overflow, capacity < slow.size);
        ck_assert(writer.overflow || span_eq(span_of(got, writer.size), span_of(want, slow.size)));
    }
}
END_TEST

UNIT_MAIN("reader", nullptr, nullptr, {
    tcase_add_loop_test(tc, values_and_verdicts, 0, N_ELEMENTS(rows));
    tcase_add_test(tc, the_first_verdict_stays);
    tcase_add_test(tc, integers_come_back);
    tcase_add_test(tc, lengths_come_back);
    tcase_add_test(tc, overflow_is_sticky);
    tcase_add_test(tc, quick_reads_give_the_same_values_and_verdicts);
    tcase_add_test(tc, quick_writes_give_the_same_bytes);
    tcase_add_test(tc, quick_comparisons_see_every_byte);
    tcase_add_loop_test(tc, a_bin_written_in_place_gets_its_shortest_head, 0, 6);
})
