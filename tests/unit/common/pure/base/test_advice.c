#include "tests/support/unit.h"

#include "common/pure/base/advice.h"
#include "common/pure/base/utf8.h"

static const char *const words[][2] = {
    {"locks/a-1_b.c:d=e,f+g@h", "locks/a-1_b.c:d=e,f+g@h"},
    {"", "''"},
    {"a b", "'a b'"},
    {"$(reboot)", "'$(reboot)'"},
    {"it's", "'it'\\''s'"},
    {"a\\", "'a'\\\\''"},
    {"~root", "'~root'"},
    {"=ls", "'=ls'"},
    {"設定", "'設定'"},
    {"-", "-"},
    {"--force", "NAME"},
    {"-y", "NAME"},
    {"a`reboot`", "NAME"},
    {"a\nreboot", "NAME"},
    {"a\x1b[2K", "NAME"},
    {"a\xe2\x80\x8b", "NAME"},
    {"caf\xe9", "NAME"},
};

START_TEST(an_argument_is_one_word_and_no_option)
{
    const struct advice made = advice("%s", words[_i][0]);

    ck_assert_str_eq(made.text, words[_i][1]);
    if (made.text[0] == '\'')
        ck_assert_uint_eq(advice_step(made.text, 0), strlen(made.text));
}
END_TEST

START_TEST(other_conversions_are_those_of_printf)
{
    const struct advice made = advice("%-s %.3s %.*s %d %u %llu %zu %04o %x 9%%", "a $b", "cd$ef",
                                      1, "gh", -1, 2u, UINT64_MAX + 0ull, (size_t)4, 0644u, 255u);

    ck_assert_str_eq(made.text, "a $b 'cd$' g -1 2 18446744073709551615 4 0644 ff 9%");
}
END_TEST

START_TEST(the_longest_word_gives_way_to_the_rest_of_the_command)
{
    char text[40];

    advice_write(text, sizeof(text), "apm2 x %s --id %s --now", "$(a rather long name)", "12345");
    ck_assert_str_eq(text, "apm2 x NAME --id 12345 --now");
}
END_TEST

START_TEST(a_cut_leaves_no_open_quote_and_no_half_character)
{
    static const char before[] = "the key's 設定: apm2 x ";
    const struct advice whole = advice("%-s%s --now", before, "a' $(b)\\ 設");
    const size_t word_end = strlen(whole.text) - strlen(" --now");

    for (size_t capacity = 1; capacity <= strlen(whole.text) + 1; capacity++) {
        char text[sizeof(whole.text)];
        bool is_open = false;
        advice_write(text, capacity, "%-s", whole.text);
        ck_assert(utf8_is_valid(span_of_text(text)));
        for (size_t i = strlen(before); i < strlen(text); i++) {
            is_open ^= text[i] == '\'';
            i += !is_open && text[i] == '\\';
        }
        ck_assert_msg(!is_open, "%s", text);
        if (capacity > word_end)
            ck_assert_uint_eq(strlen(text), capacity - 1);
    }
}
END_TEST

START_TEST(a_word_for_a_shell_keeps_all_its_bytes)
{
    char text[16];

    ck_assert_uint_eq(advice_quote("-`\n\xe9", text, sizeof(text)), 6);
    ck_assert_str_eq(text, "'-`\n\xe9'");
    ck_assert_uint_eq(advice_quote("a b", text, 1), 5);
}
END_TEST

UNIT_MAIN("advice", nullptr, nullptr, {
    tcase_add_loop_test(tc, an_argument_is_one_word_and_no_option, 0, N_ELEMENTS(words));
    tcase_add_test(tc, other_conversions_are_those_of_printf);
    tcase_add_test(tc, the_longest_word_gives_way_to_the_rest_of_the_command);
    tcase_add_test(tc, a_cut_leaves_no_open_quote_and_no_half_character);
    tcase_add_test(tc, a_word_for_a_shell_keeps_all_its_bytes);
})
