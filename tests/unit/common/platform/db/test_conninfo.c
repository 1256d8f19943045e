/* Connection strings: what is shown of them, and which are refused. */
#include "tests/support/unit.h"

#include "common/platform/db/conninfo.h"
#include "common/platform/db/db_console.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/limits.h"

/* No server listens there, so every attempt fails with a message. */
#define NOWHERE "/nonexistent"

static const char *const sound[][2] = {
    {"", ""},
    {"apm2", "dbname=apm2"},
    {"dbname=d user=u host=/run/pg", "host=/run/pg user=u dbname=d"},
    {"host='/a b/it\\'s' port=''", "host='/a b/it\\'s' port=''"},
    {"host=a,::1,fe80::1%eth0,@pg port=1,2,,3", "host=a,::1,fe80::1%eth0,@pg port=1,2,,3"},
    {"user=me@example.net password = 'a \\' b=c'", "user=me@example.net password=***"},
    {"sslpassword=x sslkey=/k sslmode=require", "sslmode=require sslkey=/k sslpassword=***"},
    {"options='-c search_path=a\\\\ b --jit=off'", "options=***"},
    {"host=/builds/label=x/pg user=u", "host=*** user=u"},
    {"postgresql://u:a%40b?c@h:1,[::1]:2/d", "host=h,::1 port=1,2 user=u dbname=d password=***"},
    {"postgres:///d?pass%77ord=a@b&user=me@x", "user=me@x dbname=d password=***"},
};

START_TEST(harmless_parts_are_shown)
{
    struct buf text;
    buf_init(&text, KIB);
    ck_assert_int_eq(conninfo_check(sound[_i][0], nullptr), APM_OK);
    conninfo_print(sound[_i][0], &text);
    ck_assert_str_eq(buf_str(&text), sound[_i][1]);
    buf_release(&text);
}
END_TEST

static const char *const flawed[] = {
    "password=my s3cret",
    "password=my s3cret=x",
    "password='my s3cret",
    "password='it's3cret'",
    "Password=s3cret",
    "user= password=s3cret",
    "sslmode= password=s3cret",
    "options= password=s3cret",
    "options='-c a=b password=s3cret'",
    "host=db;password=s3cret",
    "host=u:s3cret",
    "dbname=postgresql://u:s3cret@h/d",
    "u:s3cret@h/d",
    "postgre://u:s3cret@h/d",
    " postgresql://u:s3cret@h/d",
    "jdbc:postgresql://h/d?password=s3cret",
    "postgresql://u:s3cret%zz@h/d",
    "postgresql://u:my@s3cret@h/d",
    "postgresql://u:my@s3cret/x@h/d",
    "postgresql://u:s3cret/x@h/d",
    "postgresql://u:12/s3cret@h/d",
    "postgresql://u:s3cret",
    "postgresql://h:1?password=my@s3cret",
    "postgresql://h/d&password=s3cret",
    "postgresql://h/d?password=my&s3cret",
};

static void expect_no_secret(const char *conninfo, enum apm_err wanted)
{
    const struct db_console_setup setup = {.conninfo = conninfo, .program = "test"};
    struct db_console *console = nullptr;
    struct error_detail why;
    struct buf text;

    /* First, so that a string that is wrongly accepted causes no name look-up. */
    ck_assert_msg((conninfo_check(conninfo, nullptr) == APM_OK) == (wanted != APM_ERR_CONFIG), "%s",
                  conninfo);
    /* Released commands exit with this error's code, whatever kept them from connecting. */
    ck_assert_int_eq(db_console_open(&setup, &console, &why), APM_ERR_DB_UNREACHABLE);
    ck_assert_msg((strstr(why.text, "is malformed") != nullptr) == (wanted == APM_ERR_CONFIG),
                  "%s: %s", conninfo, why.text);
    buf_init(&text, KIB);
    conninfo_print(conninfo, &text);
    buf_text(&text, why.text);
    ck_assert_msg(strstr(buf_str(&text), "s3cret") == nullptr, "%s: %s", conninfo, buf_str(&text));
    buf_release(&text);
}

START_TEST(a_misplaced_password_is_refused_and_not_shown)
{
    expect_no_secret(flawed[_i], APM_ERR_CONFIG);
}
END_TEST

START_TEST(libpq_does_not_quote_a_doubtful_value)
{
    expect_no_secret("host=" NOWHERE ";password=s3cret", APM_ERR_DB_UNREACHABLE);
    ck_assert_int_eq(setenv("PGSSLMODE", "password=s3cret", 1), 0);
    expect_no_secret("host=" NOWHERE, APM_ERR_DB_UNREACHABLE);
}
END_TEST

/* Every password of up to four such characters, pasted without escaping into each place. */
START_TEST(no_punctuation_uncovers_a_password)
{
    static const char marks[] = "@/:?&=%' \\,1";
    static const char *const forms[][2] = {
        {"postgresql://u:", "@h/d"},        {"postgresql://u:", "@h?sslmode=require"},
        {"postgresql://h/d?password=", ""}, {"postgresql://h?password=", "&user=u"},
        {"host=h password=", " user=u"},    {"host=h password='", "' user=u"},
    };
    const size_t n = sizeof(marks); /* with the final 0, for shorter ones */
    struct buf text;

    buf_init(&text, KIB);
    for (size_t i = 0; i < n * n * n * n; i++) {
        char *conninfo =
            mem_printf("%s%.1s%.1sZ%.1sZ%.1s%s", forms[_i][0], &marks[i % n], &marks[i / n % n],
                       &marks[i / n / n % n], &marks[i / n / n / n], forms[_i][1]);
        buf_clear(&text);
        conninfo_print(conninfo, &text);
        if (strchr(buf_str(&text), 'Z') != nullptr)
            ck_abort_msg("%s is shown as %s", conninfo, buf_str(&text));
        free(conninfo);
    }
    buf_release(&text);
}
END_TEST

START_TEST(only_harmless_values_are_handed_out)
{
    const char *text = "host=a,b user=u:x password=p";
    char value[8];
    ck_assert(conninfo_get(text, "host", value, sizeof(value)));
    ck_assert_str_eq(value, "a,b");
    ck_assert(!conninfo_get(text, "user", value, sizeof(value)));
    ck_assert(!conninfo_get(text, "password", value, sizeof(value)));
    ck_assert_str_eq(value, "");
    ck_assert_uint_eq(conninfo_n_hosts(text), 2);
    ck_assert_uint_eq(conninfo_n_hosts("apm2"), 1);
}
END_TEST

UNIT_MAIN("conninfo", nullptr, nullptr, {
    tcase_add_loop_test(tc, harmless_parts_are_shown, 0, N_ELEMENTS(sound));
    tcase_add_loop_test(tc, a_misplaced_password_is_refused_and_not_shown, 0, N_ELEMENTS(flawed));
    tcase_add_test(tc, libpq_does_not_quote_a_doubtful_value);
    tcase_add_loop_test(tc, no_punctuation_uncovers_a_password, 0, 6);
    tcase_add_test(tc, only_harmless_values_are_handed_out);
})
