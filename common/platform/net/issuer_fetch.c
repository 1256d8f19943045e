#include "common/platform/net/issuer_fetch.h"

#include <stdlib.h>

#include "common/platform/json/json_input.h"
#include "common/platform/net/http_client.h"
#include "common/platform/os/file.h"
#include "common/platform/os/mem.h"

#define DOCUMENT_BYTES_MAX ((size_t)512 * 1024)
constexpr unsigned TIMEOUT_MS = 10000;
#define DISCOVERY_PATH "/.well-known/openid-configuration"
#define KUBERNETES_NAME "kubernetes.default.svc"
#define KUBERNETES_KEYS_PATH "/openid/v1/jwks"
#define KUBERNETES_ACCOUNT "/var/run/secrets/kubernetes.io/serviceaccount/"

static enum apm_err get(struct fetch_request request, json_t **ret_json,
                        struct error_detail *detail)
{
    struct error_detail why = {""};
    struct buf body = {0};
    unsigned status = 0;

    request.timeout_ms = TIMEOUT_MS;
    request.bytes_max = DOCUMENT_BYTES_MAX;
    enum apm_err err = http_fetch(&request, &status, &body, &why);
    if (err == APM_OK && status != 200)
        err = explain(&why, APM_ERR_REJECTED, "the answer has status %u%s", status,
                      status / 100 == 3 ? ", and redirects are not followed" : "");
    if (err == APM_OK && json_input_parse(buf_span(&body), 0, ret_json, &why) != APM_OK)
        err = explain(&why, APM_ERR_BAD_INPUT, "the answer is not JSON");
    buf_release(&body);
    return err == APM_OK ? APM_OK : explain(detail, err, "%.120s: %.200s", request.url, why.text);
}

/* Kubernetes promises a certificate only for the address in these variables, not for its name. */
static char *kubernetes_url(const char *path)
{
    const char *host = getenv("KUBERNETES_SERVICE_HOST"), *port = getenv("KUBERNETES_SERVICE_PORT");

    if (host == nullptr || host[0] == 0)
        host = KUBERNETES_NAME;
    const bool is_ipv6 = strchr(host, ':') != nullptr;
    return mem_printf("https://%s%s%s:%s%s", is_ipv6 ? "[" : "", host, is_ipv6 ? "]" : "",
                      port != nullptr && port[0] != 0 ? port : "443", path);
}

/* The kubelet renews both files, so they are read each time. As a peer, the API server is reached
 * without the proxy that the pod may use for other issuers. */
static enum apm_err get_from_kubernetes(const char *path, json_t **ret_json,
                                        struct error_detail *detail)
{
    struct http_peer server = {.handle = nullptr};
    char *url = kubernetes_url(path);
    struct buf token = {0}, authority = {0};

    enum apm_err err = file_read(KUBERNETES_ACCOUNT "token", DOCUMENT_BYTES_MAX, &token);
    if (err == APM_OK)
        err = file_read(KUBERNETES_ACCOUNT "ca.crt", DOCUMENT_BYTES_MAX, &authority);
    if (err == APM_OK)
        err = get((struct fetch_request){.url = url,
                                         .bearer = buf_str(&token),
                                         .authority = buf_str(&authority),
                                         .peer = &server},
                  ret_json, detail);
    else
        (void)explain(detail, err,
                      OIDC_KUBERNETES ": this is no pod with a service account's token; "
                                      "with the chart, set gateway.issuerAccess=true");
    http_peer_close(&server);
    free(url);
    buf_release(&token);
    buf_release(&authority);
    return err;
}

static struct fetch_request request_for(const struct key_source *source, const char *url)
{
    return (struct fetch_request){
        .url = url, .authority = source->authority[0] != 0 ? source->authority : nullptr};
}

enum apm_err issuer_fetch_keys(const struct key_source *source, json_t **ret_keys,
                               struct error_detail *ret_detail)
{
    json_t *set = nullptr;
    enum apm_err err;

    if (strcmp(source->location, OIDC_KUBERNETES) == 0)
        err = get_from_kubernetes(KUBERNETES_KEYS_PATH, &set, ret_detail);
    else if (source->location[0] == '/')
        err = json_input_file(source->location, DOCUMENT_BYTES_MAX, 0, &set, ret_detail);
    else
        err = get(request_for(source, source->location), &set, ret_detail);
    json_t *keys = issuer_keys_of(set);
    json_decref(set);
    if (err == APM_OK && keys == nullptr)
        return explain(ret_detail, APM_ERR_BAD_INPUT,
                       "%.120s: it is no key set, which has a list \"keys\" of at most %u",
                       source->location, ISSUER_KEYS_MAX);
    if (err == APM_OK)
        *ret_keys = keys;
    return err;
}

enum apm_err issuer_fetch_discovery(const struct key_source *source, json_t **ret_json,
                                    struct error_detail *ret_detail)
{
    size_t size = strlen(source->location);

    if (strcmp(source->location, OIDC_KUBERNETES) == 0)
        return get_from_kubernetes(DISCOVERY_PATH, ret_json, ret_detail);
    size -= size > 0 && source->location[size - 1] == '/';
    char *url = mem_printf("%.*s" DISCOVERY_PATH, (int)size, source->location);
    const enum apm_err err = get(request_for(source, url), ret_json, ret_detail);
    free(url);
    return err;
}
