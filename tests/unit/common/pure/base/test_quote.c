#include "tests/support/unit.h"

#include "common/pure/base/ids.h"
#include "common/pure/base/quote.h"

static const char *const rows[][2] = {
    {"", ""},
    {"db/primary", "db/primary"},
    {"n2:9090", "n2:9090"},
    {"--ttl=", "--ttl="},
    {"password=a=b", "password=***"},
    {"postgres://u:secret", "postgres:***"},
    {"u:se=cret@host", "u:***"},
    {"eyJhbGciOiJFUzI1NiJ9.eyJzdWIiOiJqb2IifQ.c2lnbmF0dXJl", "***"},
    {"Bearer eyJhbGciOiJFUzI1NiJ9.eyJzdWIiOiJqb2IifQ.c2lnbmF0dXJl", "Bearer ***"},
    {"ci:apm2_0123456789abcdef0123456789abcdef0123456789abcdef", "ci:***"},
    {"eye.jwt", "eye.jwt"},
};

START_TEST(a_quotation_ends_before_a_password)
{
    const struct quote quote = quote_typed(rows[_i][0]);
    ck_assert_str_eq(quote.text, rows[_i][1]);
}
END_TEST

START_TEST(long_text_is_cut)
{
    char typed[2 * QUOTE_BYTES_MAX] = "";
    memset(typed, 'a', sizeof(typed) - 1);
    struct quote quote = quote_typed(typed);
    ck_assert_uint_eq(strlen(quote.text), QUOTE_BYTES_MAX);
    typed[QUOTE_BYTES_MAX - 1] = '=';
    quote = quote_typed(typed);
    ck_assert_str_eq(quote.text + QUOTE_BYTES_MAX - 1, "=***");
}
END_TEST

UNIT_MAIN("quote", nullptr, nullptr, {
    tcase_add_loop_test(tc, a_quotation_ends_before_a_password, 0, N_ELEMENTS(rows));
    tcase_add_test(tc, long_text_is_cut);
})
