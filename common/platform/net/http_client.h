/*
 * http_client - one blocking HTTP request, made by libcurl. Any thread may call it.
 *
 * It follows no redirect, and speaks plain HTTP only to loopback. HTTPS goes through the proxy that
 * `https_proxy` and `no_proxy` name. libcurl is loaded at the first call, because linking it would
 * add its thirty libraries to the start of every command.
 *
 * Without the request's `authority`, CURL_CA_BUNDLE or SSL_CERT_FILE, and SSL_CERT_DIR, can replace
 * the system's certificates.
 *
 * A request with a `peer` is one of many to a server that the operator has named. It uses no proxy,
 * may speak plain HTTP to any host, and reuses the connection of the previous request.
 */
#ifndef APM2_HTTP_CLIENT_H
#define APM2_HTTP_CLIENT_H

#include "common/platform/os/buf.h"
#include "common/platform/os/explain.h"

/* Set the members above `handle`, use it in one thread, and end it with http_peer_close. It
 * ignores CURL_CA_BUNDLE, as etcd's clients do. */
struct http_peer {
    const char *certificate, *key; /* the client's chain and its key, as PEM text; nullptr: none */
    const char *authorization;     /* the whole value of that header; may be nullptr */
    uint32_t connect_s;            /* for all attempts to connect, with the TLS handshake */
    uint32_t silence_s;            /* a request fails if nothing arrives for so long */
    bool is_http2;                 /* in place of HTTP/1.1 */
    void *handle;
};

struct fetch_request {
    const char *url;
    const char *body;       /* JSON, for a POST; nullptr: a GET */
    const char *bearer;     /* may be nullptr */
    const char *authority;  /* the only certificates to trust, as PEM text; nullptr: the system's */
    uint64_t timeout_ms;    /* 0: none */
    size_t bytes_max;       /* of the answer */
    struct http_peer *peer; /* may be nullptr */
    /* Is set if the server's certificate is not trusted, which no repeat mends. May be nullptr. */
    bool *ret_is_untrusted;
};

/* Whether it is https://, or http:// with a loopback address, and names no user. */
bool http_url_is_safe(const char *url);

/* Succeeds with any status, and then *ret_body is a new buf for the caller to release. BAD_INPUT,
 * UNREACHABLE, TOO_LARGE, CONFIG without libcurl, or CLOSED if a peer's answer breaks off. The
 * detail does not repeat the URL. */
[[nodiscard]] enum apm_err http_fetch(const struct fetch_request *request, unsigned *ret_status,
                                      struct buf *ret_body, struct error_detail *ret_detail);

void http_peer_close(struct http_peer *peer);

#endif
