/* The cache of tokens and the issuers' keys, by docs/reference/oidc.md. */
#include <sys/stat.h>

#include "tests/support/admission_rig.h"

static bool is_cached(const char *token)
{
    return token_cache_find(&server.tokens.cache, span_of_text(token), 0) != nullptr;
}

static void fetch_again(void)
{
    server.tokens.issuers[0]->plan.due_ms = 0;
    await_fetches();
}

START_TEST(the_cache_lasts_until_the_keys_change)
{
    add_with_rule("job", "i", "sub=job");
    const char *token = token_of("i", "gw", "job");

    ck_assert(is_logged("issuer_keys") && !is_logged("issuer_failed") && !is_logged("not_saved"));
    ck_assert(!sodium_is_zero(server.tokens.cache.key, sizeof(server.tokens.cache.key)));
    IS(ask(token), "job");
    const uint64_t n_news = server.tokens.n_news;
    tokens_turn(&server);
    ck_assert(server.tokens.n_news == n_news && server.tokens.issuers[0]->call == nullptr);
    fetch_again();
    ck_assert(is_cached(token) && server.tokens.n_news == n_news + 1 && !is_logged("issuer_keys"));
    ck_assert_int_eq(unlink(keys_path), 0);
    fetch_again();
    ck_assert(is_cached(token) && server.tokens.issuers[0]->is_failing);
    change_issuers_key(true);
    fetch_again();
    ck_assert(!is_cached(token));
}
END_TEST

static struct issuer *restart(void)
{
    const uint32_t n = server.callers.n;

    server.callers.n = 0;
    tokens_follow_callers(&server);
    server.callers.n = n;
    tokens_follow_callers(&server);
    return server.tokens.issuers[0];
}

START_TEST(the_copy_of_the_keys_is_only_a_last_resort)
{
    env.run_dir = "/nonexistent";
    add_with_rule("job", "i", "sub=job");
    struct issuer *issuer = restart();
    issuer->plan.due_ms = UINT64_MAX; /* like a fetch that is slow */
    ck_assert(!issuer_turn(issuer) && issuer->keys == nullptr);
    issuer->copy_ms = clock_mono_ms();
    ck_assert(issuer_turn(issuer) && json_array_size(issuer->keys) == 1 && !issuer_turn(issuer));
    ck_assert_int_eq(chmod(folder, 0707), 0);
    issuer = restart();
    ck_assert_ptr_eq(strstr(issuer->copy_path, env.run_dir), issuer->copy_path);
    issuer->copy_ms = 1;
    ck_assert(!issuer_turn(issuer));
    await_fetches();
    ck_assert(is_logged("issuer_keys_not_saved"));
}
END_TEST

START_TEST(an_outage_of_the_issuer_is_no_wrong_token)
{
    ck_assert_int_eq(unlink(keys_path), 0);
    add_with_rule("job", "i", "sub=job");
    server.tokens.issuers[0]->plan.paid_ms = clock_mono_ms() + HOUR_MS; /* no further fetch */
    REFUSED(ask(token_of("i", "gw", "job")), "503");
    ck_assert(is_logged("token_refused") && !is_logged("wrong_credentials"));
    begin_request(nullptr);
    ck_assert_int_eq(exchange_sign_in(exchange, "job", token_of("i", "gw", "job"), count_retry),
                     SIGN_IN_TAKEN_OVER);
    ck_assert(answer[0] == '5' && !is_logged("wrong_credentials"));
    change_issuers_key(true);
    fetch_again();
    change_issuers_key(false);
    REFUSED(ask(token_of("i", "gw", "job")), "401 the token's key");
    ck_assert_int_eq(unlink(keys_path), 0);
    fetch_again();
    REFUSED(ask(token_of("i", "gw", "job")), "503");
    key_number--;
    REFUSED(ask(token_of("i", "gw", "job")), "401 the token's signature");
}
END_TEST

/* Its former rule is for the issuer "former", whose keys are in the same file by another path. */
static void give_overlap(struct caller_file *file, uint64_t until_ms)
{
    file->previous_oidc = file->oidc;
    (void)snprintf(file->previous_oidc.issuer, OIDC_TEXT_BYTES, "former");
    (void)snprintf(file->previous_oidc.keys.location, OIDC_TEXT_BYTES, "/%s", keys_path);
    file->previous.hash = oidc_rule_hash(&file->previous_oidc);
    file->previous_until_ms = until_ms;
    tokens_follow_callers(&server);
    await_fetches();
}

START_TEST(a_former_issuer_counts_until_the_overlap_ends)
{
    struct caller_file *one = &add_with_rule("one", "i", "sub=1")->file;
    struct caller_file *two = &add_with_rule("two", "i", "sub=2")->file;
    const uint64_t end_ms = clock_wall_ms() + HOUR_MS;

    give_overlap(one, end_ms);
    give_overlap(two, end_ms + 1);
    ck_assert(server.tokens.n_issuers == 2 && server.tokens.overlap_end_ms == end_ms);
    IS(ask(token_of("former", "gw", "1")), "one");
    ck_assert_uint_eq(exchange->credential_ends_ms, end_ms);
    ck_assert_mem_eq(exchange->credential.hash.b, one->previous.hash.b, sizeof(struct hash));
    tokens_turn(&server);
    ck_assert(is_cached(token_of("former", "gw", "1")));
    IS(ask(token_of("i", "gw", "1")), "one");
    ck_assert_uint_gt(exchange->credential_ends_ms, end_ms);
    give_overlap(two, end_ms - 1);
    ck_assert_uint_eq(server.tokens.overlap_end_ms, end_ms - 1);
    one->previous_until_ms = two->previous_until_ms = server.tokens.overlap_end_ms =
        clock_wall_ms();
    tokens_turn(&server);
    ck_assert_uint_eq(server.tokens.n_issuers, 1);
    REFUSED(ask(token_of("former", "gw", "1")), "401");
    one->previous_until_ms = end_ms; /* as if the clock had been set back */
    REFUSED(ask(token_of("former", "gw", "1")), "401");
}
END_TEST

UNIT_MAIN("token_check", set_up, tear_down, {
    tcase_add_test(tc, the_cache_lasts_until_the_keys_change);
    tcase_add_test(tc, the_copy_of_the_keys_is_only_a_last_resort);
    tcase_add_test(tc, an_outage_of_the_issuer_is_no_wrong_token);
    tcase_add_test(tc, a_former_issuer_counts_until_the_overlap_ends);
})
