/*
 * http - answers GET and HEAD from a small table of paths, driven by the loop.
 *
 * For health and metrics, not for public use: 64 connections, 8 KiB of request. A client that
 * has not sent its complete request, or not read the answer, within 5 seconds of connecting
 * or of its last answer is disconnected, even if it keeps sending. Beyond HTTP_REQUESTS_PER_S
 * the answer is 429 and the connection is closed; further requests wait in the kernel. So a
 * flood costs the loop a bounded share of its time. Handlers run in the loop's thread and
 * answer at once.
 */
#ifndef APM2_HTTP_H
#define APM2_HTTP_H

#include "common/platform/os/buf.h"
#include "common/platform/os/loop.h"
#include "common/pure/base/err.h"

#define HTTP_CONNECTIONS_MAX 64u
#define HTTP_TIMEOUT_S 5u
#define HTTP_CROWDED_TIMEOUT_MS 500u /* while all connections are taken */
#define HTTP_REQUESTS_PER_S 100u
#define HTTP_BODY_BYTES_MAX (1024u * 1024u)

struct http_request {
    const char *path;
    const char *accept;  /* the header, "" if none */
    const char *exclude; /* ?exclude=a,b; "" if none */
    bool verbose;        /* ?verbose */
};

struct http_answer {
    unsigned status;          /* 200 unless the handler says otherwise */
    const char *content_type; /* text/plain unless the handler says otherwise */
    const char *policy;       /* Content-Security-Policy; nullptr: none, as for text */
    struct buf body;
};

/* The rows end with one whose path is nullptr. */
struct http_route {
    const char *path;
    void (*answer)(void *arg, const struct http_request *request, struct http_answer *answer);
};

struct http_table {
    const struct http_route *routes; /* nullptr: none */
    void *arg;
};

#define HTTP_TABLES_MAX 2u

struct http_config {
    struct loop *loop;
    const char *address;                       /* IPv4 or IPv6 literal */
    uint16_t port;                             /* 0: any free one */
    struct http_table tables[HTTP_TABLES_MAX]; /* the first that has the path answers */
};

struct http;

/* APM_ERR_PORT_IN_USE, APM_ERR_CONFIG: the address is neither IPv4 nor IPv6. */
[[nodiscard]] enum apm_err http_start(const struct http_config *config, struct http **ret_http);
void http_destroy(struct http **http);

/* Answers waiting requests while the loop cannot. Does nothing within a route. */
void http_serve_now(struct http *http);

/* The bound port. */
uint16_t http_port(const struct http *http);

#endif
