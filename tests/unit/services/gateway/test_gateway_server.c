#include "services/gateway/server/listeners.h"
#include "services/gateway/server/router.h"
#include "tests/support/unit.h"

static struct span text(const char *string)
{
    return span_of(string, strlen(string));
}

static const char *const urls[][2] = {
    {"http://127.0.0.1:2379", "http://127.0.0.1:2379"},
    {"HTTPS://Gw.Example.net/", "https://gw.example.net:443"},
    {"http://dev@[0:0::1]:1", "http://[::1]:1"},
    {"127.0.0.1:2379", nullptr},
    {"http://", nullptr},
    {"http://a:", nullptr},
    {"http://a:0", nullptr},
    {"http://a:65536", nullptr},
    {"http://a:4294967297", nullptr},
    {"http://a/v3", nullptr},
    {"http://dev:secret@a", nullptr},
    {"http://@a", nullptr},
    {"http://::1", nullptr},
    {"http://[::1", nullptr},
    {"http://[example]", nullptr},
    {"http://a?b", nullptr},
    {"http://a#b", nullptr},
    {"http://a//", nullptr},
    {"http://a:+1", nullptr},
    {"http://a b", nullptr},
    {"http://a@b@c", nullptr},
    {"http://[::1]x", nullptr},
    {"ftp://a", nullptr},
    {"a", nullptr},
    {"", nullptr},
    {"null", nullptr},
};

START_TEST(a_url_has_one_spelling_or_is_refused)
{
    struct url url;
    char printed[URL_BYTES];

    bool is_read = url_read(text(urls[_i][0]), &url);
    ck_assert_msg(is_read == (urls[_i][1] != nullptr), "%s", urls[_i][0]);
    if (is_read) {
        url_print(&url, printed);
        ck_assert_str_eq(printed, urls[_i][1]);
    }
}
END_TEST

static const struct {
    const char *setting, *complaint;
} settings[] = {
    {"http://127.9.9.9:1, http://a@[::1]:1 https://[::]:1,http://localhost:2", nullptr},
    {"http://0.0.0.0:2379", "needs TLS"},
    {"http://[::]:2379", "needs TLS"},
    {"http://127.0.0.1:1, http://128.0.0.1:1", "needs TLS"},
    {"https://a@0.0.0.0:2379", "only a listener on loopback"},
    {"http://127.0.0.1.example.net:1", "IP address"},
    {"http://127.0.0.1:1, http://a:secret@127.0.0.1:2", "entry 2"},
    {" , ", "1 to 16"},
};

START_TEST(no_listener_is_unprotected)
{
    struct listeners listeners;
    struct error_detail detail = {""};

    enum apm_err err = listeners_read(settings[_i].setting, &listeners, &detail);
    if (settings[_i].complaint == nullptr) {
        ck_assert_msg(err == APM_OK && listeners.n == 4, "%s", detail.text);
        return;
    }
    ck_assert_int_eq(err, APM_ERR_CONFIG);
    ck_assert_msg(strstr(detail.text, settings[_i].complaint) != nullptr, "%s", detail.text);
    ck_assert_ptr_null(strstr(detail.text, "secret"));
}
END_TEST

START_TEST(decoding_gives_text_or_nothing)
{
    static const char *const wrong[] = {"%", "a%2", "%zz", "a%00b", "%ff", "%c0%af", "\xff"};
    char *decoded = url_decode(text("a%2Fb%c3%A4%25"));

    ck_assert_str_eq(decoded, "a/b\xc3\xa4%");
    free(decoded);
    for (size_t i = 0; i < N_ELEMENTS(wrong); i++)
        ck_assert_msg(url_decode(text(wrong[i])) == nullptr, "%s", wrong[i]);
}
END_TEST

START_TEST(a_request_finds_its_route_or_its_api)
{
    static const struct route routes[] = {{.method = "GET", .path = "/v1/a"},
                                          {.method = "POST", .path = "/v1/a"},
                                          {.method = "PUT", .path = "/v1/{}/b/{*}"},
                                          {.path = nullptr}};
    const struct api api = {.routes = routes, .realms = (const char *const[]){"/v1/", nullptr}};
    const struct api *const apis[] = {&api, nullptr};

    ck_assert_ptr_eq(router_find(apis, "HEAD", "/v1/a").route, &routes[0]);
    ck_assert_ptr_eq(router_find(apis, "POST", "/v1/a").route, &routes[1]);
    struct route_match match = router_find(apis, "PUT", "/v1/a");
    ck_assert(match.route == nullptr && strcmp(match.allowed, "GET, HEAD, POST") == 0);
    match = router_find(apis, "PUT", "/v1/x%2Fy/b/c/d");
    ck_assert(match.route == &routes[2] && match.n_arguments == 2);
    ck_assert(span_eq(match.arguments[0], text("x%2Fy")));
    ck_assert(span_eq(match.arguments[1], text("c/d")));
    match = router_find(apis, "PUT", "/v1/x/b/");
    ck_assert(match.api == &api && match.route == nullptr && match.allowed[0] == 0);
    ck_assert_ptr_null(router_find(apis, "GET", "/v1/ab").route);
    ck_assert_ptr_null(router_find(apis, "GET", "/v1").api);
}
END_TEST

UNIT_MAIN("gateway_server", nullptr, nullptr, {
    tcase_add_loop_test(tc, a_url_has_one_spelling_or_is_refused, 0, N_ELEMENTS(urls));
    tcase_add_loop_test(tc, no_listener_is_unprotected, 0, N_ELEMENTS(settings));
    tcase_add_test(tc, decoding_gives_text_or_nothing);
    tcase_add_test(tc, a_request_finds_its_route_or_its_api);
})
