/* text: hex digits as people paste them. Encodings are tested on files, in test_text_file.c. */
#include "common/pure/base/text.h"

#include "tests/support/unit.h"

static const struct {
    const char *typed, *digits; /* "": refused */
} rows[] = {
    {"0aF", "0af"},
    {" 0XAB\r\n", "ab"},
    {"\xef\xbb\xbf"
     "12",
     "12"},
    {"1234567", "1234567"},
    {"12345678", ""},
    {"", ""},
    {"0x", ""},
    {"ab cd", ""},
    {"abg", ""},
};

START_TEST(hex_digits_get_one_spelling)
{
    char digits[8] = "";

    ck_assert_uint_eq(text_hex_digits(rows[_i].typed, digits, sizeof(digits)),
                      strlen(rows[_i].digits));
    ck_assert_str_eq(digits, rows[_i].digits);
}
END_TEST

START_TEST(bytes_need_exactly_their_digits)
{
    uint8_t bytes[2] = {0};

    ck_assert(!text_hex_read("abc", sizeof(bytes), bytes));
    ck_assert(!text_hex_read("abcde", sizeof(bytes), bytes));
    ck_assert(text_hex_read("0xAbCd ", sizeof(bytes), bytes));
    ck_assert_mem_eq(bytes, "\xab\xcd", sizeof(bytes));
}
END_TEST

UNIT_MAIN("text", nullptr, nullptr, {
    tcase_add_loop_test(tc, hex_digits_get_one_spelling, 0, N_ELEMENTS(rows));
    tcase_add_test(tc, bytes_need_exactly_their_digits);
})
