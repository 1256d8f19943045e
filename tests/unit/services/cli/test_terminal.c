/* What a terminal gets of texts that other people wrote. */
#include "services/cli/line/terminal.h"

#include "common/pure/base/limits.h"
#include "tests/support/unit.h"

static const struct row {
    const char *label;
    const char *text;
    const char *want;
} rows[] = {
    {"text, tabs and ends of lines stay", "a\tb\n", "a\tb\n"},
    {"colours stay", "\033[31mred\033[0m \033[1mbold", "\033[31mred\033[0m \033[1mbold"},
    {"hidden text does not", "\033[8mhidden", "?[8mhidden"},
    {"the cursor stays where it is", "one\033[2Atwo\033[K", "one?[2Atwo?[K"},
    {"a line is not begun anew", "bad\rgood", "bad?good"},
    {"no title, no answer back", "\033]0;x\007", "?]0;x?"},
    {"an escape after an escape", "\033\033[2J", "??[2J"},
    {"letters of other alphabets stay", "\xc3\xbc \xe2\x9c\x93 \xe6\x97\xa5",
     "\xc3\xbc \xe2\x9c\x93 \xe6\x97\xa5"},
    {"a control character in two bytes",
     "a\xc2\x9b"
     "31mb",
     "a?31mb"},
    {"the direction of writing is not turned around",
     "a\xe2\x80\xae"
     "b\xe2\x81\xa6"
     "c",
     "a?b?c"},
};

START_TEST(whole_texts)
{
    struct buf clean;
    buf_init(&clean, KIB);

    struct span text = span_of(rows[_i].text, strlen(rows[_i].text));
    ck_assert_uint_eq(terminal_clean(text, &clean), text.size);
    ck_assert_msg(strcmp(buf_str(&clean), rows[_i].want) == 0, "%s: got %s", rows[_i].label,
                  buf_str(&clean));
    buf_release(&clean);
}
END_TEST

/* Streams cut where their buffer ends. */
START_TEST(texts_in_single_bytes)
{
    struct buf clean, rest;
    buf_init(&clean, KIB);
    buf_init(&rest, KIB);

    for (const char *at = rows[_i].text; *at != 0; at++) {
        ck_assert(buf_char(&rest, *at));
        buf_consume(&rest, terminal_clean(buf_span(&rest), &clean));
    }
    ck_assert_msg(strcmp(buf_str(&clean), rows[_i].want) == 0, "%s: got %s", rows[_i].label,
                  buf_str(&clean));
    buf_release(&rest);
    buf_release(&clean);
}
END_TEST

UNIT_MAIN("terminal", nullptr, nullptr, {
    tcase_add_loop_test(tc, whole_texts, 0, N_ELEMENTS(rows));
    tcase_add_loop_test(tc, texts_in_single_bytes, 0, N_ELEMENTS(rows));
})
