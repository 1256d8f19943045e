#include "common/pure/base/one_line.h"
#include "common/pure/base/ids.h"
#include "tests/support/unit.h"

static const struct row {
    const char *text, *want;
} rows[] = {
    {"", ""},
    {"all is well", "all is well"},
    {"\n\t ", ""},
    {"FATAL:  no such role\n", "FATAL: no such role"},
    {"No such file\n\tIs the server running?\n", "No such file; Is the server running?"},
    {"  \033[2Jgone\r\x7f", "[2Jgone"},
    {"a\xc2\x9b"
     "b",
     "a b"}, /* the one-byte beginning of a terminal's commands, as UTF-8 */
    {"h\xc3\xb6he", "h\xc3\xb6he"},
    {"ends early\xc2", "ends early\xc2"},
};

START_TEST(a_message_becomes_one_line)
{
    char line[64];

    one_line(rows[_i].text, line, sizeof(line));
    ck_assert_str_eq(line, rows[_i].want);
}
END_TEST

/* Whatever the capacity, it is kept, and the text ends. */
START_TEST(a_line_fits)
{
    char line[16];

    for (size_t capacity = 1; capacity < sizeof(line); capacity++) {
        memset(line, 'x', sizeof(line));
        one_line("ab\ncd\n\n ef gh", line, capacity);
        ck_assert_uint_lt(strlen(line), capacity);
        ck_assert_int_eq(line[capacity], 'x');
    }
}
END_TEST

START_TEST(a_terminal_finds_no_command)
{
    char field[] = "a  \033[2J\r\n\xc2\x9bh\xc3\xb6he\xc2", message[] = "a\n\tb\033c";

    one_line_mask(field, false);
    ck_assert_str_eq(field, "a  ?[2J????h\xc3\xb6he\xc2");
    one_line_mask(message, true);
    ck_assert_str_eq(message, "a\n\tb?c");
}
END_TEST

UNIT_MAIN("one_line", nullptr, nullptr, {
    tcase_add_loop_test(tc, a_message_becomes_one_line, 0, N_ELEMENTS(rows));
    tcase_add_test(tc, a_line_fits);
    tcase_add_test(tc, a_terminal_finds_no_command);
})
