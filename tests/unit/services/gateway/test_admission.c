/* Who gets in, by docs/reference/gateway.md and oidc.md. The requests come from a transport without
 * sockets, and the issuer's keys from a file. */
#include "tests/support/admission_rig.h"

/* ---- the gateway's own tokens ---- */

START_TEST(a_token_counts_in_each_form)
{
    add_with_token("ann", "apm2_a");
    add_with_token("bob", "apm2_b");
    IS(ask("Bearer apm2_a"), "ann");
    IS(ask("bearer   apm2_b\r\n"), "bob");
    IS(ask("apm2_b"), "bob");
    IS(ask(basic("any:apm2_a\n")), "ann");
    ck_assert(!is_logged("wrong_credentials") && timer_heap_next_ms(&server.agenda) == UINT64_MAX);
    begin_request(json_pack("{s:s}", "Grpc-Metadata-Token", "apm2_a"));
    IS(admit(), "ann");
    begin_request(
        json_pack("{s:s, s:s}", "Grpc-Metadata-Token", "apm2_a", "Authorization", "apm2_b"));
    IS(admit(), "bob");
    REFUSED(ask("Bearer apm2_c"), "401 no caller has this token");
    ck_assert(is_logged("wrong_credentials") && !is_logged("apm2_c"));
    REFUSED(ask("Bearerapm2_a"), "401 no caller");
    REFUSED(ask("Digest apm2_a"), "401 no caller");
    REFUSED(ask("Bearer \n"), "401 no caller");
    REFUSED(ask(basic("apm2_a")), "401 Basic credentials are");
    REFUSED(ask("Basic YW55OmFwbTJfYQ==*"), "401 Basic credentials are");
    REFUSED(ask(""), "401 none send");
    REFUSED(ask(nullptr), "401 none send");
    ck_assert(!is_logged("wrong_credentials"));
    server.callers.list[0]->is_usable = false;
    REFUSED(ask("apm2_a"), "401 no caller");
}
END_TEST

START_TEST(a_route_and_a_listener_have_their_say)
{
    struct caller *ann = add_with_token("ann", "apm2_a");

    add_with_token("bob", "apm2_b");
    ann->n_watches = 1;
    IS(ask("apm2_a"), "ann");
    route.flags = ROUTE_WATCH;
    REFUSED(ask("apm2_a"), "429");
    IS(ask("apm2_b"), "bob");
    route.flags = ROUTE_OPEN;
    IS(ask("apm2_c"), "(nobody)");
    route.flags = 0;
    memcpy(listener.url.caller, "bob", 4);
    IS(ask(nullptr), "bob");
    ck_assert(!exchange->is_over);
    IS(ask("apm2_a"), "ann");
    REFUSED(ask("apm2_c"), "401 no caller");
    server.callers.list[1]->is_usable = false;
    REFUSED(ask(nullptr), "401 none the caller that this listener");
    ck_assert(caller_file_add_key_right(&ann->file, "k", false));
    REFUSED(ask("apm2_a"), "rights by key");
    api.checks_key_rights = true;
    IS(ask("apm2_a"), "ann");
    end_request();
    ann->session = nullptr;
    REFUSED(ask("apm2_a"), "503 the gateway cannot open a session");
    ck_assert_ptr_null(exchange->caller);
}
END_TEST

START_TEST(a_request_ends_with_its_credentials)
{
    struct caller *ann = add_with_token("ann", "apm2_new");

    ann->file.previous.hash = caller_token_hash(span_of_text("apm2_old"));
    ann->file.previous_until_ms = clock_wall_ms() + HOUR_MS;
    IS(ask("apm2_old"), "ann");
    ck_assert_uint_le(timer_heap_next_ms(&server.agenda), clock_mono_ms() + 5000);
    fire_next_timer();
    ann->file.previous_until_ms = clock_wall_ms() + 3000;
    fire_next_timer();
    ck_assert_uint_le(timer_heap_next_ms(&server.agenda), clock_mono_ms() + 3000);
    ann->file.previous_until_ms = clock_wall_ms();
    fire_next_timer();
    REFUSED(answer, "401 the caller was revoked");
    REFUSED(ask("apm2_old"), "401 no caller");
    add_with_rule("job", "i", "sub=job");
    IS(ask(token_of("i", "gw", "job")), "job");
    ck_assert_uint_eq(exchange->credential_ends_ms, 9000000000000u);
    exchange->credential_ends_ms = clock_wall_ms();
    fire_next_timer();
    REFUSED(answer, "have changed or expired");
}
END_TEST

/* ---- OIDC tokens ---- */

START_TEST(an_oidc_token_finds_its_caller)
{
    static char large[12300];

    add_with_token("ann", "apm2_a");
    struct caller *one = add_with_rule("one", "i", "sub=1");
    add_with_rule("two", "i", "sub=2");
    add_with_rule("other", "j", "sub=1");
    ck_assert_uint_eq(server.tokens.n_issuers, 1);
    for (int i = 0; i < 2; i++) { /* the second time from the cache */
        IS(ask(token_of("i", "gw", "1")), "one");
        IS(exchange_subject(exchange), "1");
        IS(ask(token_of("i", "gw", "2")), "two");
        IS(ask(token_of("j", "gw", "1")), "other");
    }
    ck_assert(!is_logged("token_refused"));
    REFUSED(ask(token_of("k", "gw", "1")), "401 no caller trusts");
    REFUSED(ask(token_of("i", "wiki", "1")), "401 the token is meant for another audience");
    REFUSED(ask(token_of("i", "gw", "3")), "401 the token's claims match no caller");
    ck_assert(is_logged("token_refused") && is_logged("sub") && !is_logged("eyJ"));
    REFUSED(ask("a.b"), "401 the token is no well-formed");
    memset(large, 'x', 12288);
    REFUSED(ask(large), "401 no caller has this token");
    large[12288] = 'x';
    REFUSED(ask(large), "401 large the token has more than 12 KiB");
    end_request();
    one->is_usable = false;
    tokens_follow_callers(&server);
    REFUSED(ask(token_of("i", "gw", "1")), "match no caller");
    for (uint32_t i = 0; i < server.callers.n; i++)
        server.callers.list[i]->is_usable = false;
    tokens_follow_callers(&server);
    ck_assert_uint_eq(server.tokens.n_issuers, 0);
}
END_TEST

static void await_turn(void)
{
    ck_assert_uint_eq(server.tokens.n_waiting, 1);
    for (int i = 0; i < PATIENCE_MS && n_turns == 0; i++) {
        (void)poll(nullptr, 0, 1);
        fire_next_timer();
    }
    ck_assert_int_gt(n_turns, 0);
    ck_assert_uint_lt(clock_mono_ms(), exchange->keys_until_ms);
}

START_TEST(a_token_waits_for_its_issuers_new_key)
{
    add_with_rule("job", "i", "sub=job");
    char *old = mem_strdup(token_of("i", "gw", "job"));
    IS(ask(old), "job");
    change_issuers_key(true);
    REFUSED(ask(token_of("i", "gw", "stranger")), "401 the token's key is not among");
    REFUSED(ask(token_of("i", "wiki", "job")), "401 the token's key is not among");
    IS(ask(token_of("i", "gw", "job")), WAITS);
    ck_assert(!is_logged("token_refused"));
    await_turn();
    ck_assert_int_eq(n_turns, 1);
    IS(admit(), "job");
    IS(ask(old), WAITS); /* its key has been withdrawn, so the cache has forgotten it */
    await_turn();
    REFUSED(admit(), "401 the token's key is not among");
    ck_assert(is_logged("token_refused"));
    free(old);
}
END_TEST

START_TEST(the_wait_for_keys_is_bounded)
{
    add_with_rule("job", "i", "sub=job");
    change_issuers_key(false);
    server.tokens.n_waiting = 1024;
    REFUSED(ask(token_of("i", "gw", "job")), "key");
    server.tokens.n_waiting = 0;
    IS(ask(token_of("i", "gw", "job")), WAITS);
    exchange->keys_until_ms = 1;
    REFUSED(admit(), "key");
    IS(ask(token_of("i", "gw", "job")), WAITS);
    exchange_finish(exchange);
    fire_next_timer();
    ck_assert(n_turns == 0 && timer_heap_next_ms(&server.agenda) == UINT64_MAX);
}
END_TEST

START_TEST(known_keys_outlast_an_outage_and_a_restart)
{
    struct caller *job = add_with_rule("job", "i", "sub=job");

    ck_assert_int_eq(unlink(keys_path), 0);
    job->is_usable = false;
    tokens_follow_callers(&server);
    job->is_usable = true;
    tokens_follow_callers(&server);
    await_fetches();
    ck_assert(is_logged("issuer_failed"));
    IS(ask(token_of("i", "gw", "job")), "job");
    change_issuers_key(false);
    IS(ask(token_of("i", "gw", "job")), WAITS);
    await_turn();
    REFUSED(admit(), "cannot fetch");
}
END_TEST

static enum sign_in sign_in(const char *name, const char *password)
{
    begin_request(nullptr);
    return exchange_sign_in(exchange, name, password, count_retry);
}

START_TEST(signing_in_needs_the_callers_name)
{
    static char large[12300];

    add_with_token("ann", "apm2_a");
    add_with_rule("job", "i", "sub=job");
    ck_assert_int_eq(sign_in("ann", "apm2_a"), SIGN_IN_ACCEPTED);
    ck_assert_int_eq(sign_in("job", "apm2_a"), SIGN_IN_WRONG);
    ck_assert(is_logged("the user is not the caller"));
    ck_assert_int_eq(sign_in("ann", "apm2_b"), SIGN_IN_WRONG);
    ck_assert(is_logged("no caller has this token"));
    ck_assert_int_eq(sign_in("ann", token_of("i", "gw", "job")), SIGN_IN_WRONG);
    ck_assert_int_eq(sign_in("job", memset(large, 'x', 12289)), SIGN_IN_TAKEN_OVER);
    REFUSED(answer, "401 large");
    change_issuers_key(true);
    ck_assert_int_eq(sign_in("job", token_of("i", "gw", "job")), SIGN_IN_TAKEN_OVER);
    await_turn();
    ck_assert_int_eq(n_turns, 100);
    ck_assert_int_eq(exchange_sign_in(exchange, "job", token_of("i", "gw", "job"), count_retry),
                     SIGN_IN_ACCEPTED);
    memcpy(listener.url.caller, "job", 4);
    ck_assert(!exchange_is_meant_for_us(exchange, "job", "apm2_x"));
    ck_assert(!exchange_is_meant_for_us(exchange, "root", "secret"));
    ck_assert(exchange_is_meant_for_us(exchange, "root", "apm2_x"));
    ck_assert(exchange_is_meant_for_us(exchange, "root", "eyJx"));
    ck_assert(exchange_is_meant_for_us(exchange, "ann", "secret"));
}
END_TEST

/* ---- certificates; test_client_chains.c has the judging of chains ---- */

START_TEST(a_certificate_counts_by_its_fingerprint_or_its_verdict)
{
    const struct hash fingerprint = {{7}};
    struct caller *pinned = add_caller(
        "pinned", json_pack("{s:o}", "certificate_sha256", json_of_hex(fingerprint.b, 32)));
    const struct caller *issued =
        add_caller("issued", json_pack("{s:s, s:[s]}", "uri", "a:b", "authorities", "00"));

    ck_assert_int_eq(gnutls_init(&connection.tls_session, GNUTLS_SERVER), 0);
    connection.tls = (struct tls *)&server; /* it is only compared with nullptr */
    REFUSED(ask(nullptr), "401 none");
    connection.fingerprint = fingerprint;
    connection.certificate_ends_ms = clock_wall_ms() + HOUR_MS;
    IS(ask(nullptr), "pinned");
    ck_assert_uint_eq(exchange->credential_ends_ms, connection.certificate_ends_ms);
    pinned->is_usable = false;
    const struct client_verdict good = {.id = issued->file.authorities.ids[0],
                                        .ends_ms = clock_wall_ms() + HOUR_MS / 2};
    connection.verdict = good;
    IS(ask(nullptr), "issued");
    ck_assert_uint_eq(exchange->credential_ends_ms, good.ends_ms);
    connection.verdict.id.b[0]++;
    REFUSED(ask(nullptr),
            "401 no caller has this client certificate: its authority has been replaced");
    connection.verdict = good;
    server.callers.n_changes++;
    REFUSED(ask(nullptr), "neither its fingerprint");
    ck_assert_uint_gt(connection.verdict.ends_ms, clock_wall_ms());
    connection.verdict = good;
    connection.verdict.ends_ms = clock_wall_ms();
    REFUSED(ask(nullptr), "neither its fingerprint");
}
END_TEST

/* ---- other sites ---- */

static const struct {
    const char *refusal, *host, *origin, *site, *mode;
    bool is_write;
} visits[] = {
    {.host = "localhost:2379"},
    {.host = "192.0.2.1"},
    {.host = "gw.example.net:8"},
    {.host = nullptr},
    {.refusal = "400", .host = "a b"},
    {.refusal = "403 this gateway does not know", .host = "other.example.net"},
    {.host = "localhost:2379",
     .origin = "http://localhost:2379",
     .site = "same-origin",
     .mode = "cors",
     .is_write = true},
    {.host = "localhost:2379",
     .origin = "https://gw.example.net",
     .site = "none",
     .mode = "cors",
     .is_write = true},
    {.refusal = "403 web pages", .host = "localhost:2379", .origin = "http://localhost:80"},
    {.refusal = "403 web pages", .host = "localhost:2379", .origin = "null"},
    {.host = "localhost", .site = "cross-site", .mode = "navigate"},
    {.refusal = "403 web pages",
     .host = "localhost",
     .site = "cross-site",
     .mode = "navigate",
     .is_write = true},
    {.refusal = "403 web pages", .host = "localhost", .site = "same-site", .mode = "no-cors"},
    {.refusal = "403 web pages", .host = "localhost", .site = "cross-site"},
};

START_TEST(other_sites_cannot_use_a_browser)
{
    const char *host = visits[_i].host;
    struct error_detail detail;

    ck_assert(urls_read("https://gw.example.net", &server.urls, &detail) == APM_OK &&
              url_read(span_of_text("http://127.0.0.1:2379"), &listener.url));
    begin_request(json_pack("{s:s*, s:s*, s:s*}", "Origin", visits[_i].origin, "Sec-Fetch-Site",
                            visits[_i].site, "Sec-Fetch-Mode", visits[_i].mode));
    exchange->is_read = !visits[_i].is_write;
    ck_assert(admission_check_site(exchange,
                                   host != nullptr ? span_of_text(host) : span_of(nullptr, 0)) ==
              (visits[_i].refusal == nullptr));
    if (visits[_i].refusal != nullptr)
        REFUSED(answer, visits[_i].refusal);
    admission_name_site(exchange, span_of_text(_i == 2 ? host : visits[4 + _i % 2].host));
    IS(exchange->base_url, _i == 2 ? "http://gw.example.net:8" : "http://127.0.0.1:2379");
}
END_TEST

START_TEST(without_a_host_the_address_of_the_socket_counts)
{
    const struct sockaddr_in own = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};

    connection.fd = socket(AF_INET, SOCK_STREAM, 0);
    ck_assert(bind(connection.fd, (const struct sockaddr *)&own, sizeof(own)) == 0 &&
              url_read(span_of_text("https://0.0.0.0:2379"), &listener.url));
    begin_request(nullptr);
    ck_assert(admission_check_site(exchange, span_of(nullptr, 0)));
    IS(exchange->base_url, "https://127.0.0.1:2379");
}
END_TEST

UNIT_MAIN("admission", set_up, tear_down, {
    tcase_add_test(tc, a_token_counts_in_each_form);
    tcase_add_test(tc, a_route_and_a_listener_have_their_say);
    tcase_add_test(tc, a_request_ends_with_its_credentials);
    tcase_add_test(tc, an_oidc_token_finds_its_caller);
    tcase_add_test(tc, a_token_waits_for_its_issuers_new_key);
    tcase_add_test(tc, the_wait_for_keys_is_bounded);
    tcase_add_test(tc, known_keys_outlast_an_outage_and_a_restart);
    tcase_add_test(tc, signing_in_needs_the_callers_name);
    tcase_add_test(tc, a_certificate_counts_by_its_fingerprint_or_its_verdict);
    tcase_add_test(tc, without_a_host_the_address_of_the_socket_counts);
    tcase_add_loop_test(tc, other_sites_cannot_use_a_browser, 0, N_ELEMENTS(visits));
})
