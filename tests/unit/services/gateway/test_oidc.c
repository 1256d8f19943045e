/* The rules of docs/identities.md for claims, addresses and refreshes, and the cache of tokens. */
#include "common/platform/keys/oidc_rule.h"
#include "common/platform/net/http_client.h"
#include "common/platform/os/log.h"
#include "services/gateway/oidc/refresh_plan.h"
#include "services/gateway/oidc/token_cache.h"
#include "tests/support/unit.h"

static struct oidc_rule rule;

static bool read_rule(const char *first, const char *second)
{
    json_t *json = json_pack("{s:s, s:s, s:s, s:[s, s*]}", "issuer", "i", "audience", "a*", "jwks",
                             "/k", "claims", first, second);
    const char *flaw = oidc_rule_read(json, &rule);

    json_decref(json);
    return flaw == nullptr;
}

START_TEST(a_rule_binds_one_claim_exactly)
{
    static const char *const wrong[][2] = {
        {"sub=*"}, {"sub=a", "sub=b*"},    {"aud=a", "iss=i"}, {"sub"}, {"sub="},
        {"=a"},    {"sub=a", "ref=*/main"}};

    for (size_t i = 0; i < N_ELEMENTS(wrong); i++)
        ck_assert_msg(!read_rule(wrong[i][0], wrong[i][1]), "case %zu", i);
    json_t *json = json_pack("{s:s, s:s, s:s, s:[s, n]}", "issuer", "i", "audience", "a", "jwks",
                             "/k", "claims", "sub=a");
    ck_assert_ptr_nonnull(oidc_rule_read(json, &rule));
    json_decref(json);
}
END_TEST

static bool read_subject_claim(const char *name)
{
    json_t *json = json_pack("{s:s, s:s, s:s, s:[s], s:s*}", "issuer", "i", "audience", "a", "jwks",
                             "/k", "claims", "sub=7", "subject_claim", name);
    const char *flaw = oidc_rule_read(json, &rule);

    json_decref(json);
    return flaw == nullptr;
}

START_TEST(a_rule_says_which_claim_names_the_subject)
{
    /* The rule's claim, the subject, and the name that is unmet. */
    static const char *const cases[][3] = {
        {nullptr, "7", ""},
        {"name", "ann", ""},
        {"/pod/name", "web", ""},
        {"absent", nullptr, "absent"},
        {"empty", nullptr, "empty"},
        {"groups", nullptr, "groups"},
        {"nul", nullptr, "nul"},
        {"long", nullptr, "long"},
        {"email", "e", "email_verified"},
    };
    json_t *claims = json_pack("{s:s, s:s, s:{s:s}, s:s, s:[s], s:s#, s:o, s:o, s:s, s:b}", "sub",
                               "7", "name", "ann", "pod", "name", "web", "empty", "", "groups", "g",
                               "nul", "a\0b", 3, "long", json_sprintf("%1025s", ""), "longest",
                               json_sprintf("%1024s", ""), "email", "e", "email_verified", 0);

    for (size_t i = 0; i < N_ELEMENTS(cases); i++) {
        ck_assert(read_subject_claim(cases[i][0]));
        ck_assert_pstr_eq(oidc_rule_subject(&rule, claims), cases[i][1]);
        ck_assert_msg(span_eq(oidc_rule_find_unmet(&rule, claims), log_text(cases[i][2])),
                      "case %zu", i);
    }
    ck_assert(read_subject_claim("longest") && oidc_rule_subject(&rule, claims) != nullptr);
    ck_assert(!read_subject_claim("") && !read_subject_claim("name=ann"));
    json_decref(claims);
}
END_TEST

START_TEST(all_names_need_one_of_their_values)
{
    /* Two claims of the rule, and the name that is unmet. */
    static const char *const cases[][3] = {
        {"sub=x=1", "id=42", ""},
        {"sub=x", "id=42", "sub"},
        {"sub=x=1", "id=4", "id"},
        {"id=4", "id=42", ""},
        {"id=42", "sub=x*", ""},
        {"id=42", "sub=y*", "sub"},
        {"id=42", "absent=*", "absent"},
        {"groups=b", "safe=true", ""},
        {"groups=c", nullptr, "groups"},
        {"/k.io/pod/name=p", nullptr, ""},
        {"/k.io/pod=p", nullptr, "/k.io/pod"},
        {"/sub/x=1", nullptr, "/sub/x"},
        {"https://x/role=r", nullptr, ""},
        {"email=e", nullptr, "email_verified"},
    };
    json_t *claims =
        json_pack("{s:s, s:i, s:[s, s], s:b, s:{s:{s:s}}, s:s, s:s, s:b, s:s}", "sub", "x=1", "id",
                  42, "groups", "a", "b", "safe", 1, "k.io", "pod", "name", "p", "https://x/role",
                  "r", "email", "e", "email_verified", 0, "aud", "ab");

    for (size_t i = 0; i < N_ELEMENTS(cases); i++) {
        ck_assert(read_rule(cases[i][0], cases[i][1]));
        ck_assert_msg(span_eq(oidc_rule_find_unmet(&rule, claims), log_text(cases[i][2])),
                      "case %zu", i);
    }
    ck_assert(!oidc_rule_has_audience(&rule, claims));
    json_decref(claims);
}
END_TEST

START_TEST(a_claim_is_compared_as_the_manual_says)
{
    /* A claim of the rule, those of the token, and the name that is unmet. */
    static const char *const cases[][3] = {
        {"/a~1b/c~0d~2=1", "{\"a/b\":{\"c~d~2\":1}}", ""},
        {"/~01/x0=1", "{\"~1\":{\"x0\":1}}", ""},
        {"a~1b=1", "{\"a/b\":1}", "a~1b"},
        {"on=false", "{\"on\":false}", ""},
        {"sub=bob", "{\"sub\":\"Bob\"}", "sub"},
        {"sub=bob", "{\"sub\":\"bob\",\"email_verified\":false}", ""},
        {"email=bob@x", "{\"email\":\"Bob@X\",\"email_verified\":true}", ""},
        {"email=bob@x", "{\"email\":\"bob@x\"}", "email_verified"},
        {"email=b", "{\"email\":\"b\",\"xms_edov\":true}", ""},
        {"sub=b", "{\"sub\":\"b\",\"azp\":\"a*\"}", ""},
        {"sub=b", "{\"sub\":\"b\",\"azp\":\"wiki\"}", "azp"},
        {"sub=b", "{\"sub\":\"b\",\"azp\":[\"a*\"]}", "azp"},
        {"sub=b", "{\"sub\":\"b\",\"client_id\":\"wiki\"}", "client_id"},
        {"sub=b", "{\"sub\":\"b\",\"cid\":\"wiki\"}", "cid"},
        {"oid=b", "{\"oid\":\"b\",\"sub\":\"x\",\"tid\":\"t\",\"scp\":\"s\",\"appid\":\"wiki\"}",
         "appid"},
        {"azp=wiki", "{\"sub\":\"b\",\"azp\":\"wiki\"}", ""},
        {"sub=107", "{\"sub\":\"107\",\"azp\":\"107\"}", ""},
        {"sub=c@clients", "{\"sub\":\"c@clients\",\"azp\":\"c\"}", ""},
        {"sub=1",
         "{\"sub\":\"1\",\"azp\":\"a@p.iam.gserviceaccount.com\",\"email\":\"a@p.iam."
         "gserviceaccount.com\"}",
         ""},
        {"sub=1", "{\"sub\":\"1\",\"azp\":\"ci\",\"preferred_username\":\"service-account-ci\"}",
         ""},
        {"oid=1", "{\"sub\":\"1\",\"oid\":\"1\",\"tid\":\"t\",\"azp\":\"app\"}", ""},
        {"email=bob@x", "{\"email\":\"bob@xy\"}", "email"},
        {"email=b", "{\"email\":\"b\",\"email_verified\":\"True\",\"xms_edov\":\"1\"}", ""},
        {"email=b", "{\"email\":\"b\",\"email_verified\":\"False\"}", "email_verified"},
        {"email=b", "{\"email\":\"b\",\"email_verified\":null}", "email_verified"},
        {"/email=b", "{\"email\":\"b\",\"email_verified\":0}", "email_verified"},
        {"email=b", "{\"email\":\"b\",\"email_verified\":true,\"xms_edov\":false}", "xms_edov"},
    };

    for (size_t i = 0; i < N_ELEMENTS(cases); i++) {
        json_t *claims = json_loads(cases[i][1], 0, nullptr);
        ck_assert(claims != nullptr && read_rule(cases[i][0], nullptr));
        ck_assert_msg(span_eq(oidc_rule_find_unmet(&rule, claims), log_text(cases[i][2])),
                      "case %zu", i);
        json_decref(claims);
    }
}
END_TEST

START_TEST(plain_http_is_only_for_loopback)
{
    static const char *const safe[] = {"https://a.example/@x", "http://127.0.3.4:1/k",
                                       "http://localhost", "http://[::1]:8/"};
    static const char *const unsafe[] = {"",
                                         "https://",
                                         "file:///k",
                                         "http://a.example",
                                         "http://128.0.0.1",
                                         "http://127.0.0.1.example/",
                                         "http://127.0.0.1:1@a.example",
                                         "https://u:p@a.example",
                                         "https://a.example/\r\nx"};

    for (size_t i = 0; i < N_ELEMENTS(safe); i++)
        ck_assert_msg(http_url_is_safe(safe[i]), "%s", safe[i]);
    for (size_t i = 0; i < N_ELEMENTS(unsafe); i++)
        ck_assert_msg(!http_url_is_safe(unsafe[i]), "%s", unsafe[i]);
}
END_TEST

static int count_fetches_in_an_hour(bool is_flooded, bool succeeds)
{
    struct refresh_plan plan = {0};
    int n = 0;

    for (uint64_t now_ms = 0; now_ms < 3600000; now_ms += 100) {
        if (is_flooded)
            refresh_plan_demand(&plan, now_ms);
        if (now_ms < plan.due_ms)
            continue;
        refresh_plan_note(&plan, succeeds, now_ms);
        n++;
    }
    return n;
}

START_TEST(fetches_are_regular_and_bounded)
{
    ck_assert_int_eq(count_fetches_in_an_hour(false, true), 12);
    ck_assert_int_eq(count_fetches_in_an_hour(false, false), 120);
    ck_assert_int_eq(count_fetches_in_an_hour(true, false), 3 + 359);
}
END_TEST

START_TEST(the_cache_knows_only_the_very_token_until_its_end)
{
    static struct token_cache cache;
    char token[] = "a.b.0123456789012345678901234567890123456789";

    for (; token[0] < 'f'; token[0]++) { /* all fall into one set */
        ck_assert_ptr_null(token_cache_find(&cache, log_text(token), 0));
        (void)token_cache_add(&cache, log_text(token),
                              &(struct token_meaning){.subject = token, .ends_ms = 10});
    }
    token[0] = 'b';
    ck_assert_str_eq(token_cache_find(&cache, log_text(token), 9)->subject, token);
    ck_assert_ptr_null(token_cache_find(&cache, log_text(token), 10));
    token_cache_clear(&cache);
    ck_assert_ptr_null(token_cache_find(&cache, log_text(token), 9));
}
END_TEST

UNIT_MAIN("oidc", nullptr, nullptr, {
    tcase_add_test(tc, a_rule_binds_one_claim_exactly);
    tcase_add_test(tc, a_rule_says_which_claim_names_the_subject);
    tcase_add_test(tc, all_names_need_one_of_their_values);
    tcase_add_test(tc, a_claim_is_compared_as_the_manual_says);
    tcase_add_test(tc, plain_http_is_only_for_loopback);
    tcase_add_test(tc, fetches_are_regular_and_bounded);
    tcase_add_test(tc, the_cache_knows_only_the_very_token_until_its_end);
})
