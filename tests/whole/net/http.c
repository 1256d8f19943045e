/* Replaces common/platform/http/http.c. Nothing connects to a simulated node's health port. */
#include "common/platform/http/http.h"

enum apm_err http_start(const struct http_config *config, struct http **ret_http)
{
    *ret_http = nullptr;
    return APM_OK;
}

void http_destroy(struct http **http)
{
}

void http_serve_now(struct http *http)
{
}
