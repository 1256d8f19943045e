/*
 * http_client - one blocking HTTP request, made by libcurl. Any thread may call it.
 *
 * It follows no redirect, and speaks plain HTTP only to loopback. HTTPS goes through the proxy that
 * `https_proxy` and `no_proxy` name. libcurl is loaded at the first call, because linking it would
 * add its thirty libraries to the start of every command.
 */
#ifndef APM2_HTTP_CLIENT_H
#define APM2_HTTP_CLIENT_H

#include "common/platform/os/buf.h"
#include "common/platform/os/explain.h"

struct fetch_request {
    const char *url;
    const char *body;      /* JSON, for a POST; NULL: a GET */
    const char *bearer;    /* may be NULL */
    const char *authority; /* the only certificates to trust, as PEM text; NULL: the system's */
    uint64_t timeout_ms;
    size_t bytes_max; /* of the answer */
};

/* Whether it is https://, or http:// with a loopback address, and names no user. */
bool http_url_is_safe(const char *url);

/* Succeeds with any status, and then *ret_body is a new buf for the caller to release. BAD_INPUT,
 * UNREACHABLE, TOO_LARGE, or CONFIG without libcurl. The detail does not repeat the URL. */
WARN_UNUSED enum apm_err http_fetch(const struct fetch_request *request, unsigned *ret_status,
                                    struct buf *ret_body, struct error_detail *ret_detail);

#endif
