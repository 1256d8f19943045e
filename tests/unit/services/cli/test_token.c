/* token: one word that survives copying, or is refused. */
#include "services/cli/ops/governance/token.h"

#include "tests/support/unit.h"

static const struct token sample = {
    .chain = {{0xc4, 1}},
    .id = "NEW_VALIDATOR",
    .role = ROLE_VALIDATOR,
    .address = "2001:db8::5",
    .client_port = 9096,
    .curve = {{0x0a}},
    .secret = {{0x5e}},
};

static struct command_error error;

START_TEST(it_comes_back_whole)
{
    char text[TOKEN_TEXT_MAX];
    struct token token;

    token_print(&sample, text);
    ck_assert_uint_eq(strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
                                   "-_"),
                      strlen(text));
    ck_assert_msg(token_read(text, &token, &error) == APM_OK, "%s", error.message);
    ck_assert_mem_eq(&token.chain, &sample.chain, sizeof(token.chain));
    ck_assert_str_eq(token.id, sample.id);
    ck_assert_str_eq(token.role, sample.role);
    ck_assert_str_eq(token.address, sample.address);
    ck_assert_uint_eq(token.client_port, sample.client_port);
    ck_assert_mem_eq(&token.curve, &sample.curve, sizeof(token.curve));
    ck_assert_mem_eq(&token.secret, &sample.secret, sizeof(token.secret));
}
END_TEST

START_TEST(wrapped_lines_do_no_harm)
{
    char text[TOKEN_TEXT_MAX], wrapped[TOKEN_TEXT_MAX + 8];
    struct token token;

    token_print(&sample, text);
    (void)snprintf(wrapped, sizeof(wrapped), " %.70s\r\n  %s\n", text, text + 70);
    ck_assert_msg(token_read(wrapped, &token, &error) == APM_OK, "%s", error.message);
    ck_assert_mem_eq(&token.secret, &sample.secret, sizeof(token.secret));
}
END_TEST

START_TEST(the_longest_fits)
{
    char text[TOKEN_TEXT_MAX];
    struct token longest = sample, token;

    memset(longest.id, 'x', ID_BYTES_MAX);
    memset(longest.role, 'x', ID_BYTES_MAX);
    memset(longest.address, 'x', CARD_ADDRESS_MAX);
    for (size_t i = 60; i < CARD_ADDRESS_MAX; i += 60)
        longest.address[i] = '.';
    token_print(&longest, text);
    ck_assert_msg(token_read(text, &token, &error) == APM_OK, "%s", error.message);
    ck_assert_str_eq(token.address, longest.address);
}
END_TEST

START_TEST(a_part_or_a_slip_is_noticed)
{
    char text[TOKEN_TEXT_MAX], copy[TOKEN_TEXT_MAX];
    struct token token;

    token_print(&sample, text);
    for (size_t i = 0; i < strlen(text); i++) {
        (void)snprintf(copy, sizeof(copy), "%s", text);
        copy[i] = copy[i] == 'A' ? 'B' : 'A';
        ck_assert_msg(token_read(copy, &token, &error) != APM_OK, "changed at %zu", i);
        (void)snprintf(copy, i + 1, "%s", text);
        ck_assert_msg(token_read(copy, &token, &error) != APM_OK, "cut at %zu", i);
    }
}
END_TEST

UNIT_MAIN("token", nullptr, nullptr, {
    tcase_add_test(tc, it_comes_back_whole);
    tcase_add_test(tc, wrapped_lines_do_no_harm);
    tcase_add_test(tc, the_longest_fits);
    tcase_add_test(tc, a_part_or_a_slip_is_noticed);
})
