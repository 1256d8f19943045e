#include "services/gateway/server/url.h"

#include <arpa/inet.h>
#include <microhttpd.h>
#include <openssl/err.h>
#include <openssl/http.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/text.h"
#include "common/pure/base/utf8.h"

#define HOST_CHARACTERS "abcdefghijklmnopqrstuvwxyz0123456789.-_"

/* Writes the one spelling that all forms of an address share. */
static bool read_host(const char *host, char out[URL_HOST_MAX + 1])
{
    const size_t size = strlen(host);
    const bool is_ipv6 = host[0] == '[';
    struct in6_addr address;

    if (size == 0 || size > URL_HOST_MAX)
        return false;
    if (!is_ipv6)
        return strspn(memcpy(out, host, size + 1), HOST_CHARACTERS) == size;
    (void)snprintf(out, size - 1, "%s", host + 1);
    return inet_pton(AF_INET6, out, &address) == 1 &&
           inet_ntop(AF_INET6, &address, out, URL_HOST_MAX + 1) != nullptr;
}

/* libcrypto also takes a URL without a scheme, with a password or a query, or with a port that is
 * 0 or has overflowed. So the parts, put together again, have to give the whole text. */
bool url_read(struct span text, struct url *ret_url)
{
    char lower[URL_BYTES + CALLER_NAME_MAX] = "", again[sizeof(lower)];
    char *user = nullptr, *host = nullptr;
    struct url url = {0};
    int is_tls = 0, port = 0;

    text.size -= text.size > 0 && text.data[text.size - 1] == '/';
    for (size_t i = 0; i < text.size && text.size < sizeof(lower); i++)
        lower[i] = text_lower((char)text.data[i]);
    bool is_url = OSSL_HTTP_parse_url(lower, &is_tls, &user, &host, nullptr, &port, nullptr,
                                      nullptr, nullptr) == 1 &&
                  port > 0 && read_host(host, url.host) &&
                  (*user == 0 || caller_name_is_valid(user));
    if (is_url) {
        const char *scheme = is_tls ? "https://" : "http://";
        const int size = snprintf(again, sizeof(again), "%s%s%s%s:%d", scheme, user,
                                  *user != 0 ? "@" : "", host, port);
        is_url = ((size_t)size == text.size || strrchr(again, ':') == again + text.size) &&
                 memcmp(again, lower, text.size) == 0;
        if (is_url)
            memcpy(url.caller, text.data + strlen(scheme), strlen(user)); /* in its own case */
    }
    OPENSSL_free(user);
    OPENSSL_free(host);
    ERR_clear_error();
    url.is_tls = is_tls;
    url.port = (uint16_t)port;
    if (is_url)
        *ret_url = url;
    return is_url;
}

bool url_read_host(struct span text, bool is_tls, struct url *ret_url)
{
    char *url = mem_printf("%s://%.*s/", is_tls ? "https" : "http", (int)text.size,
                           text.size > 0 ? (const char *)text.data : "");
    const bool is_host =
        strchr(url, '@') == nullptr && url_read(span_of(url, strlen(url)), ret_url);

    free(url);
    return is_host;
}

enum apm_err urls_read(const char *text, struct urls *ret_urls, struct error_detail *ret_detail)
{
    static const char separators[] = ", \t\n";
    struct urls urls = {0};

    for (text += strspn(text, separators); *text != 0; text += strspn(text, separators)) {
        size_t size = strcspn(text, separators);
        if (urls.n == URLS_MAX)
            return explain(ret_detail, APM_ERR_CONFIG, "more than %u URLs", URLS_MAX);
        if (!url_read(span_of(text, size), &urls.list[urls.n++]))
            return explain(ret_detail, APM_ERR_CONFIG,
                           "entry %u is not a URL such as http://127.0.0.1:2379 or "
                           "https://[::]:2379, without a path or a password",
                           urls.n);
        text += size;
    }
    *ret_urls = urls;
    return APM_OK;
}

void url_print(const struct url *url, char ret_text[URL_BYTES])
{
    bool is_ipv6 = strchr(url->host, ':') != nullptr;

    (void)snprintf(ret_text, URL_BYTES, "%s://%s%s%s:%u", url->is_tls ? "https" : "http",
                   is_ipv6 ? "[" : "", url->host, is_ipv6 ? "]" : "", url->port);
}

bool url_is_same_origin(const struct url *a, const struct url *b)
{
    return a->is_tls == b->is_tls && a->port == b->port && strcmp(a->host, b->host) == 0;
}

bool url_is_loopback(const struct url *url)
{
    struct in_addr address;

    if (inet_pton(AF_INET, url->host, &address) == 1)
        return ntohl(address.s_addr) >> 24 == IN_LOOPBACKNET;
    return strcmp(url->host, "::1") == 0 || strcmp(url->host, "localhost") == 0;
}

char *url_decode(struct span text)
{
    char *result = mem_printf("%.*s", (int)text.size, (const char *)text.data);
    size_t size = text.size;

    /* The library leaves a '%' without its digits as it is, and the result is then longer. */
    for (size_t i = 0; i < text.size; i++)
        size -= text.data[i] == '%' ? 2 : 0;
    if (MHD_http_unescape(result) == size && strlen(result) == size &&
        utf8_is_valid(span_of(result, size)))
        return result;
    free(result);
    return nullptr;
}
