#include "services/gateway/server/url.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/utf8.h"

static struct span span_from(struct span text, size_t at)
{
    return span_of(text.data + at, text.size - at);
}

/* text.size: it is not there. */
static size_t position_of(struct span text, char c)
{
    const uint8_t *found = text.size > 0 ? memchr(text.data, c, text.size) : nullptr;

    return found != nullptr ? (size_t)(found - text.data) : text.size;
}

static bool skip(struct span *text, const char *beginning)
{
    size_t size = strlen(beginning);

    if (text->size < size || strncasecmp((const char *)text->data, beginning, size) != 0)
        return false;
    *text = span_from(*text, size);
    return true;
}

static bool read_port(struct span digits, uint16_t *ret_port)
{
    uint32_t port = 0;

    for (size_t i = 0; i < digits.size; i++) {
        if (!isdigit(digits.data[i]) || port > UINT16_MAX)
            return false;
        port = port * 10 + (uint32_t)(digits.data[i] - '0');
    }
    if (port == 0 || port > UINT16_MAX)
        return false;
    *ret_port = (uint16_t)port;
    return true;
}

static char lower(uint8_t c)
{
    return (char)(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c);
}

static bool read_name(struct span name, bool is_ipv6, char host[URL_HOST_MAX + 1])
{
    struct in6_addr address;

    if (name.size == 0 || name.size > URL_HOST_MAX)
        return false;
    for (size_t i = 0; i < name.size; i++) {
        uint8_t c = name.data[i];
        if (!isalnum(c) && c != '.' && c != '-' && c != '_' && c != ':')
            return false;
        host[i] = lower(c);
    }
    return !is_ipv6 || (inet_pton(AF_INET6, host, &address) == 1 &&
                        inet_ntop(AF_INET6, &address, host, URL_HOST_MAX + 1) != nullptr);
}

bool url_read_host(struct span text, bool is_tls, struct url *ret_url)
{
    struct url url = {.is_tls = is_tls, .port = is_tls ? 443 : 80};
    bool is_ipv6 = skip(&text, "[");
    size_t size = position_of(text, is_ipv6 ? ']' : ':');

    if (!read_name(span_of(text.data, size), is_ipv6, url.host))
        return false;
    text = span_from(text, size);
    if (is_ipv6 && !skip(&text, "]"))
        return false;
    if (text.size > 0 && (!skip(&text, ":") || !read_port(text, &url.port)))
        return false;
    *ret_url = url;
    return true;
}

bool url_read(struct span text, struct url *ret_url)
{
    char caller[CALLER_NAME_MAX + 1] = "";
    bool is_tls = skip(&text, "https://");

    if (!is_tls && !skip(&text, "http://"))
        return false;
    if (text.size > 0 && text.data[text.size - 1] == '/')
        text.size--;
    size_t at = position_of(text, '@');
    if (at < text.size) {
        memcpy(caller, text.data, at <= CALLER_NAME_MAX ? at : 0);
        if (!caller_name_is_valid(caller))
            return false;
        text = span_from(text, at + 1);
    }
    if (!url_read_host(text, is_tls, ret_url))
        return false;
    memcpy(ret_url->caller, caller, sizeof(caller));
    return true;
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
    char *result = mem_new(text.size + 1, 1);
    size_t size = 0;
    bool is_good = true;

    for (size_t i = 0; i < text.size && is_good; i++) {
        uint8_t c = text.data[i];
        if (c == '%' && text.size - i < 3) {
            is_good = false;
        } else if (c == '%') {
            const char digits[] = {lower(text.data[i + 1]), lower(text.data[i + 2]), 0};
            is_good = hex_decode(digits, 1, &c);
            i += 2;
        }
        is_good = is_good && c != 0;
        result[size++] = (char)c;
    }
    if (is_good && utf8_is_valid(span_of(result, size)))
        return result;
    free(result);
    return nullptr;
}
