#include "common/platform/net/issuer_fetch.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/json/json_input.h"
#include "common/platform/net/http_client.h"
#include "common/platform/os/file.h"
#include "common/platform/os/mem.h"

#define DOCUMENT_BYTES_MAX ((size_t)512 * 1024)
#define TIMEOUT_MS 10000u
#define DISCOVERY_PATH "/.well-known/openid-configuration"
#define KUBERNETES_URL "https://kubernetes.default.svc"
#define KUBERNETES_KEYS_PATH "/openid/v1/jwks"
#define KUBERNETES_ACCOUNT "/var/run/secrets/kubernetes.io/serviceaccount/"
/* In base64. Outside these bounds a key is weak, or so costly that tokens could stall a gateway. */
#define MODULUS_CHARACTERS_MIN 342u
#define MODULUS_CHARACTERS_MAX 1368u
#define EXPONENT_CHARACTERS_MAX 11u
#define COORDINATE_CHARACTERS 43u
#define BASE64URL "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"

/* ---- key sets ---- */

static bool is_absent_or(const json_t *key, const char *name, const char *value)
{
    return json_object_get(key, name) == NULL || strcmp(json_text(key, name), value) == 0;
}

static bool is_base64(const char *text, size_t size_min, size_t size_max)
{
    const size_t size = strspn(text, BASE64URL);

    return text[size] == 0 && size >= size_min && size <= size_max;
}

/* NULL: tokens cannot be signed with it. */
static json_t *public_part(const json_t *key)
{
    const char *type = json_text(key, "kty"), *id = json_text(key, "kid");
    const char *modulus = json_text(key, "n"), *exponent = json_text(key, "e");

    if (!is_absent_or(key, "use", "sig"))
        return NULL;
    if (strcmp(type, "RSA") == 0 && is_absent_or(key, "alg", "RS256") &&
        is_base64(modulus, MODULUS_CHARACTERS_MIN, MODULUS_CHARACTERS_MAX) &&
        is_base64(exponent, 2, EXPONENT_CHARACTERS_MAX))
        return json_pack("{s:s, s:s, s:s, s:s, s:s}", "kty", type, "alg", "RS256", "kid", id, "n",
                         modulus, "e", exponent);
    if (strcmp(type, "EC") == 0 && is_absent_or(key, "alg", "ES256") &&
        strcmp(json_text(key, "crv"), "P-256") == 0 &&
        is_base64(json_text(key, "x"), 1, COORDINATE_CHARACTERS) &&
        is_base64(json_text(key, "y"), 1, COORDINATE_CHARACTERS))
        return json_pack("{s:s, s:s, s:s, s:s, s:s, s:s}", "kty", type, "alg", "ES256", "kid", id,
                         "crv", "P-256", "x", json_text(key, "x"), "y", json_text(key, "y"));
    return NULL;
}

json_t *issuer_keys_of(const json_t *set)
{
    const json_t *listed = json_object_get(set, "keys");

    if (!json_is_array(listed) || json_array_size(listed) > ISSUER_KEYS_MAX)
        return NULL;
    json_t *keys = json_array();
    for (size_t i = 0; i < json_array_size(listed); i++) {
        json_t *key = public_part(json_array_get(listed, i));
        if (key != NULL)
            (void)json_array_append_new(keys, key);
    }
    return keys;
}

/* ---- fetching ---- */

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

/* The kubelet renews both files, so they are read each time. */
static enum apm_err get_from_kubernetes(const char *url, json_t **ret_json,
                                        struct error_detail *detail)
{
    struct buf token = {0}, authority = {0};

    enum apm_err err = file_read(KUBERNETES_ACCOUNT "token", DOCUMENT_BYTES_MAX, &token);
    if (err == APM_OK)
        err = file_read(KUBERNETES_ACCOUNT "ca.crt", DOCUMENT_BYTES_MAX, &authority);
    if (err == APM_OK)
        err = get((struct fetch_request){.url = url,
                                         .bearer = buf_str(&token),
                                         .authority = buf_str(&authority)},
                  ret_json, detail);
    else
        (void)explain(detail, err,
                      OIDC_KUBERNETES ": this is no pod with a service account's token; "
                                      "with the chart, set gateway.issuerAccess=true");
    buf_release(&token);
    buf_release(&authority);
    return err;
}

static struct fetch_request request_for(const struct key_source *source, const char *url)
{
    return (struct fetch_request){
        .url = url, .authority = source->authority[0] != 0 ? source->authority : NULL};
}

enum apm_err issuer_fetch_keys(const struct key_source *source, json_t **ret_keys,
                               struct error_detail *ret_detail)
{
    json_t *set = NULL;
    enum apm_err err;

    if (strcmp(source->location, OIDC_KUBERNETES) == 0)
        err = get_from_kubernetes(KUBERNETES_URL KUBERNETES_KEYS_PATH, &set, ret_detail);
    else if (source->location[0] == '/')
        err = json_input_file(source->location, DOCUMENT_BYTES_MAX, 0, &set, ret_detail);
    else
        err = get(request_for(source, source->location), &set, ret_detail);
    json_t *keys = issuer_keys_of(set);
    json_decref(set);
    if (err == APM_OK && keys == NULL)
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
        return get_from_kubernetes(KUBERNETES_URL DISCOVERY_PATH, ret_json, ret_detail);
    size -= size > 0 && source->location[size - 1] == '/';
    char *url = mem_printf("%.*s" DISCOVERY_PATH, (int)size, source->location);
    const enum apm_err err = get(request_for(source, url), ret_json, ret_detail);
    free(url);
    return err;
}
