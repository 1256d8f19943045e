/*
 * url - base URLs in the settings, Host headers, and percent-encoding.
 *
 * No I/O, and no name is looked up.
 */
#ifndef APM2_GATEWAY_URL_H
#define APM2_GATEWAY_URL_H

#include "common/platform/keys/caller_file.h"

#define URL_HOST_MAX 253u
#define URL_BYTES (URL_HOST_MAX + 20u)
#define URLS_MAX 64u

/* http[s]://[CALLER@]HOST[:PORT][/] */
struct url {
    bool is_tls;
    char caller[CALLER_NAME_MAX + 1];
    char host[URL_HOST_MAX + 1]; /* in lower case; an IPv6 address has no brackets */
    uint16_t port;               /* 80 or 443 if none is given */
};

struct urls {
    uint32_t n;
    struct url list[URLS_MAX];
};

bool url_read(struct span text, struct url *ret_url);
/* HOST[:PORT], as in a Host header. */
bool url_read_host(struct span text, bool is_tls, struct url *ret_url);
/* URLs between commas or blanks. CONFIG; the detail names the position, since a URL that is wrong
 * may hold a password. */
[[nodiscard]] enum apm_err urls_read(const char *text, struct urls *ret_urls,
                                     struct error_detail *ret_detail);

/* Without the caller and a final slash. */
void url_print(const struct url *url, char ret_text[URL_BYTES]);
bool url_is_same_origin(const struct url *a, const struct url *b);
/* Its host is an address of 127.0.0.0/8, ::1 or "localhost". */
bool url_is_loopback(const struct url *url);

/* Replaces each %XX. nullptr: a '%' lacks its digits, or the result is not UTF-8 or has a 0 byte.
 * Free it with free(). */
char *url_decode(struct span text);

#endif
