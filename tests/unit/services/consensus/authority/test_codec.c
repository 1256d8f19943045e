/* codec: the form of each value, the size of the pieces, and what happens after a fault. */
#include "tests/support/unit.h"

#include "tests/support/state_bytes.h"

#define BYTES(text) span_of(text, sizeof(text) - 1)

static struct span left;
static const struct codec_source source = {state_bytes_next, &left};

static struct codec loading(struct span bytes)
{
    left = bytes;
    return (struct codec){.source = &source};
}

static struct {
    uint8_t piece[16];
    size_t sizes[8], n;
} written;

static bool note_piece(void *, struct span piece)
{
    ck_assert_uint_lt(written.n, N_ELEMENTS(written.sizes));
    written.sizes[written.n++] = piece.size;
    return true;
}

static const struct codec_sink sink = {written.piece, sizeof(written.piece), note_piece, nullptr};

/* The longest integer has ten bytes, and begins at each place of a piece. */
START_TEST(all_pieces_but_the_last_are_full_and_none_is_empty)
{
    struct codec codec = {.sink = &sink};
    const size_t size = (size_t)_i + 10;

    for (int i = 0; i < _i; i++)
        codec_bytes(&codec, (uint8_t[]){7}, 1);
    codec_u64(&codec, &(uint64_t){UINT64_MAX});
    ck_assert_uint_eq(written.n, size / 16);
    ck_assert_pstr_eq(codec_end(&codec), nullptr);
    ck_assert_uint_eq(written.n, (size + 15) / 16);
    for (size_t i = 0; i < written.n; i++)
        ck_assert_uint_eq(written.sizes[i], i < size / 16 ? 16 : size % 16);
}
END_TEST

START_TEST(nothing_is_written_after_a_fault)
{
    struct codec codec = {.sink = &sink};

    codec_count(&codec, &(uint32_t){5}, 5);
    codec_count(&codec, &(uint32_t){6}, 5);
    codec_u64(&codec, &(uint64_t){7});
    codec_key(&codec, &(struct key){{8}});
    ck_assert_pstr_eq(codec_end(&codec), "a number or link is out of range");
    ck_assert_uint_eq(written.n, 0);
    ck_assert_mem_eq(written.piece, "\5\0\0", 3);
}
END_TEST

START_TEST(every_value_is_zero_after_a_fault)
{
    struct codec codec = loading(BYTES("\6\1\1\1\1\1\1\1\1"));
    uint32_t count = 9, slot = 9;
    uint8_t bytes[] = {9, 9};

    codec_count(&codec, &count, 5);
    codec_slot(&codec, &slot, 5);
    codec_bytes(&codec, bytes, sizeof(bytes));
    ck_assert(count == 0 && slot == SLOT_NONE && bytes[0] == 0 && bytes[1] == 0);
    ck_assert_pstr_eq(codec_end(&codec), "a number or link is out of range");
    ck_assert_uint_eq(codec.unread.size, 8);
}
END_TEST

START_TEST(an_integer_has_one_form)
{
    const struct {
        struct span bytes;
        uint64_t value;
        const char *fault;
    } rows[] = {
        {BYTES("\x80\1"), 128, nullptr},
        {BYTES("\xff\xff\xff\xff\xff\xff\xff\xff\xff\1"), UINT64_MAX, nullptr},
        {BYTES("\xff\xff\xff\xff\xff\xff\xff\xff\xff\2"), 0, "an integer is malformed"},
        {BYTES("\x81\0"), 0, "an integer is malformed"},
        {BYTES("\x81"), 0, "it ends too early"},
        {BYTES("\1\1"), 1, "bytes follow its end"},
    };

    for (size_t i = 0; i < N_ELEMENTS(rows); i++) {
        struct codec codec = loading(rows[i].bytes);
        uint64_t value = 9;

        codec_u64(&codec, &value);
        ck_assert_uint_eq(value, rows[i].value);
        ck_assert_pstr_eq(codec_end(&codec), rows[i].fault);
    }
}
END_TEST

START_TEST(a_string_replaces_a_longer_one_and_has_no_zero_byte)
{
    struct codec codec = loading(BYTES("\2xy\2x\0"));
    char text[] = "longer";

    codec_string(&codec, text, sizeof(text));
    ck_assert_str_eq(text, "xy");
    codec_string(&codec, text, sizeof(text));
    ck_assert_pstr_eq(codec_end(&codec), "a name holds a zero byte");
}
END_TEST

UNIT_MAIN("codec", nullptr, nullptr, {
    tcase_add_loop_test(tc, all_pieces_but_the_last_are_full_and_none_is_empty, 0, 17);
    tcase_add_test(tc, nothing_is_written_after_a_fault);
    tcase_add_test(tc, every_value_is_zero_after_a_fault);
    tcase_add_test(tc, an_integer_has_one_form);
    tcase_add_test(tc, a_string_replaces_a_longer_one_and_has_no_zero_byte);
})
