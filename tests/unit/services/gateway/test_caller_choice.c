/* A token that matches several callers, a caller with two issuers, and an issuer that is down. */
#include "common/platform/os/clock.h"
#include "common/pure/base/hash.h"
#include "tests/support/admission_rig.h"

static const char *after(const char *beginning, const char *subject)
{
    static char text[1024];

    (void)snprintf(text, sizeof(text), "%s%s", beginning, token_of("i", "gw", subject));
    return text;
}

static void add_rivals(void)
{
    add_with_token("plain", "apm2_a");
    add_with_rule("young", "i", "sub=job")->file.added_ms = 2;
    add_with_rule("old", "i", "sub=job")->file.added_ms = 1;
    add_with_rule("other", "i", "sub=other");
}

START_TEST(a_name_before_the_token_is_binding)
{
    add_rivals();
    for (int round = 0; round < 2; round++) { /* the second comes from the cache */
        IS(ask(after("", "job")), "old");
        IS(ask(after("Bearer young:", "job")), "young");
        REFUSED(ask(after("other:", "job")), "401 the token does not match the caller");
        ck_assert(is_logged("at i; other refuses the claim sub") && is_logged("; old matches"));
        REFUSED(ask(after("plain:", "job")), "401 the token does not match the caller");
        REFUSED(ask(after("-:", "job")), "well-formed");
    }
}
END_TEST

START_TEST(a_user_name_counts_only_if_it_fits)
{
    add_rivals();
    for (int round = 0; round < 2; round++) {
        IS(ask(basic(after("young:", "job"))), "young");
        IS(ask(basic(after("other:", "job"))), "old");
        ck_assert(!is_logged("token_refused"));
        IS(ask(basic(after("plain:", "job"))), "old");
        IS(ask(basic(after(":", "job"))), "old");
        IS(ask(basic("young:apm2_a")), "plain");
    }
    begin_request(nullptr);
    ck_assert_int_eq(exchange_sign_in(exchange, "young", after("", "job"), count_retry),
                     SIGN_IN_NAMED);
    ck_assert_int_eq(exchange_sign_in(exchange, "old", after("", "job"), count_retry),
                     SIGN_IN_ACCEPTED);
}
END_TEST

START_TEST(the_log_ends_with_a_whole_sentence)
{
    char name[CALLER_NAME_MAX + 1];

    for (int i = 0; i < 30; i++) {
        (void)snprintf(name, sizeof(name), "%040d", i);
        add_with_rule(name, "i", "sub=job");
    }
    REFUSED(ask(after("", "job")), "two callers");
    ck_assert(is_logged(" matches; `apm2 gateway match` shows more"));
}
END_TEST

START_TEST(an_outage_is_no_wrong_token)
{
    add_with_rule("job", "i", "sub=job");
    ck_assert_int_eq(unlink(keys_path), 0);
    change_issuers_key(false);
    IS(ask(after("", "job")), WAITS);
    exchange->keys_until_ms = 1; /* the issuer is too slow */
    REFUSED(admit(), "503");
    ck_assert(is_logged("token_refused"));
    const uint64_t n_news = server.tokens.n_news;
    await_fetches();
    ck_assert_uint_eq(server.tokens.n_news, n_news + 1);
    REFUSED(admit(), "503");
    ck_assert(!is_logged("wrong_credentials"));
    REFUSED(ask(after("", "stranger")), "401");
    begin_request(nullptr);
    exchange->keys_until_ms = 1;
    ck_assert_int_eq(exchange_sign_in(exchange, "job", after("", "job"), count_retry),
                     SIGN_IN_TAKEN_OVER);
    REFUSED(answer, "503");
    ck_assert(!is_logged("wrong_credentials"));
}
END_TEST

/* From the issuer "i", whose keys have another address. */
static struct caller_file *add_moved(const char *name, const char *claim, uint64_t until_ms)
{
    struct caller_file *file = &add_with_rule(name, "i", claim)->file;

    file->previous_oidc = file->oidc;
    file->previous.hash = file->credential;
    file->previous_until_ms = until_ms;
    (void)snprintf(file->previous_oidc.keys.location, OIDC_TEXT_BYTES, "%s/./keys", folder);
    file->oidc.issuer[0] = 'j';
    file->credential = oidc_rule_hash(&file->oidc);
    tokens_follow_callers(&server);
    await_fetches();
    return file;
}

START_TEST(a_former_issuer_counts_and_is_asked_only_during_the_overlap)
{
    const uint64_t until_ms = clock_wall_ms() + 60000;

    add_moved("later", "sub=later", until_ms + 1);
    struct caller_file *file = add_moved("job", "sub=job", until_ms);
    add_moved("last", "sub=last", until_ms + 2);
    ck_assert(server.tokens.n_issuers == 2 && server.tokens.overlap_end_ms == until_ms);
    IS(ask(after("", "job")), "job");
    ck_assert(hash_eq(&exchange->credential.hash, &file->previous.hash));
    ck_assert_uint_eq(exchange->credential_ends_ms, until_ms);
    IS(ask(token_of("j", "gw", "job")), "job");
    ck_assert(hash_eq(&exchange->credential.hash, &file->credential));
    ck_assert_uint_gt(exchange->credential_ends_ms, until_ms);
    IS(ask(after("", "job")), "job");
    file->previous_until_ms = 1; /* a further rotation ends the overlap early */
    admission_watch_credential(exchange);
    ck_assert(exchange->is_over);
    for (uint32_t i = 0; i < server.callers.n; i++)
        server.callers.list[i]->file.previous_until_ms = server.tokens.overlap_end_ms = 1;
    tokens_turn(&server);
    ck_assert(server.tokens.n_issuers == 1 && server.tokens.overlap_end_ms == 0);
    REFUSED(ask(after("", "job")), "401 no caller trusts");
}
END_TEST

UNIT_MAIN("caller_choice", set_up, tear_down, {
    tcase_add_test(tc, a_name_before_the_token_is_binding);
    tcase_add_test(tc, a_user_name_counts_only_if_it_fits);
    tcase_add_test(tc, the_log_ends_with_a_whole_sentence);
    tcase_add_test(tc, an_outage_is_no_wrong_token);
    tcase_add_test(tc, a_former_issuer_counts_and_is_asked_only_during_the_overlap);
})
