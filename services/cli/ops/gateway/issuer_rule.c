#include "services/cli/ops/gateway/issuer_rule.h"

#include <openssl/pem.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/json/json_field.h"
#include "common/platform/net/http_client.h"
#include "common/platform/net/issuer_fetch.h"
#include "common/platform/os/text_file.h"
#include "common/pure/base/must.h"

#define AUTHORITY_FILE_BYTES_MAX ((size_t)1024 * 1024)

/* Only the certificates are kept, because the file may hold the authority's private key too. */
static enum apm_err add_authority(const char *path, json_t *rule, struct command_error *error)
{
    struct error_detail detail = {""};
    struct buf text;
    char *pem = nullptr;

    const enum apm_err err = text_file_read(path, AUTHORITY_FILE_BYTES_MAX, 0, &text, &detail);
    if (err != APM_OK)
        return command_fail(error, err, "--issuer-ca: %s", detail.text);
    BIO *in = BIO_new_mem_buf(buf_str(&text), -1), *out = BIO_new(BIO_s_mem());
    for (X509 *one; (one = PEM_read_bio_X509(in, nullptr, nullptr, nullptr)) != nullptr;
         X509_free(one))
        MUST(PEM_write_bio_X509(out, one) == 1);
    const long size = BIO_get_mem_data(out, &pem);
    if (size > 0)
        (void)json_object_set_new(rule, "authority", json_stringn(pem, (size_t)size));
    BIO_free(out);
    BIO_free(in);
    buf_release(&text);
    return size > 0 ? APM_OK
                    : command_fail(error, APM_ERR_BAD_INPUT,
                                   "--issuer-ca: %s has no PEM certificate", path);
}

/* A link stays a link, because a mounted file is replaced by a change of its target. */
static json_t *location_of(const char *given)
{
    if (given[0] == '/' || strstr(given, "://") != nullptr || strcmp(given, OIDC_KUBERNETES) == 0)
        return json_string(given);
    char *here = getcwd(nullptr, 0);
    json_t *path = here != nullptr ? json_sprintf("%s/%s", here, given) : nullptr;
    free(here);
    return path;
}

/* Without --jwks, the issuer stands in the place of its keys. */
static enum apm_err read_given(const struct issuer_request *request, struct oidc_rule *rule,
                               struct command_error *error)
{
    const char *issuer = request->issuer, *jwks = request->jwks;
    json_t *claims = json_array(), *json = json_pack("{s:o}", "claims", claims);

    (void)json_object_set_new(json, "issuer", json_string(issuer));
    (void)json_object_set_new(json, "audience", json_string(request->audience));
    (void)json_object_set_new(json, "jwks",
                              jwks != nullptr ? location_of(jwks) : json_string(issuer));
    for (uint32_t i = 0; i < request->claims.n; i++)
        if (json_array_append_new(claims, json_string(request->claims.list[i])) != 0)
            (void)json_array_append_new(claims, json_null());
    if (request->subject_claim != nullptr &&
        json_object_set_new(json, "subject_claim", json_string(request->subject_claim)) != 0)
        (void)json_object_set_new(json, "subject_claim", json_null());
    enum apm_err err =
        request->issuer_ca != nullptr ? add_authority(request->issuer_ca, json, error) : APM_OK;
    const char *flaw = oidc_rule_read(json, rule);
    json_decref(json);
    return err == APM_OK && flaw != nullptr ? command_fail(error, APM_ERR_USAGE, "%s", flaw) : err;
}

static enum apm_err discover(struct oidc_rule *rule, struct command_error *error)
{
    const bool is_kubernetes = strcmp(rule->issuer, OIDC_KUBERNETES) == 0;
    struct error_detail detail = {""};
    json_t *found = nullptr;

    enum apm_err err = issuer_fetch_discovery(&rule->keys, &found, &detail);
    const char *issuer = json_text(found, "issuer"), *keys = json_text(found, "jwks_uri");
    /* An issuer on HTTPS must not send the gateway to a file or to a plain port of its own host. */
    const bool is_as_safe = http_url_is_safe(keys) && (keys[4] == 's' || rule->issuer[4] != 's');
    if (err != APM_OK)
        (void)command_fail(error, err, "--issuer: %s", detail.text);
    else if (!is_kubernetes && strcmp(issuer, rule->issuer) != 0)
        err = command_fail(error, APM_ERR_BAD_INPUT,
                           "--issuer: it calls itself \"%.200s\"; give exactly that", issuer);
    else if (!is_kubernetes && !is_as_safe)
        err = command_fail(error, APM_ERR_BAD_INPUT, "--issuer: its jwks_uri is no https:// URL");
    char *learnt = is_kubernetes ? rule->issuer : rule->keys.location;
    memset(learnt, 0, OIDC_TEXT_BYTES);
    if (err == APM_OK &&
        !json_field_text(found, is_kubernetes ? "issuer" : "jwks_uri", learnt, OIDC_TEXT_BYTES))
        err =
            command_fail(error, APM_ERR_BAD_INPUT, "--issuer: its discovery document is unusable");
    if (err != APM_OK && found == nullptr)
        command_hint(error,
                     "--issuer-ca names a private authority, and --jwks the keys' URL or file");
    json_decref(found);
    return err;
}

/* The gateway may reach an address that this host does not. */
static enum apm_err try_keys(const struct key_source *source, struct command_error *error)
{
    struct error_detail detail = {""};
    json_t *keys = nullptr;

    enum apm_err err = issuer_fetch_keys(source, &keys, &detail);
    if (err == APM_OK && json_array_size(keys) == 0)
        err = explain(
            &detail, APM_ERR_BAD_INPUT,
            "%.120s has no well-formed key whose use, key_ops and alg allow it to verify "
            "signatures: RSA with 2,048 to 8,192 bits, P-256, P-384, P-521, Ed25519 or Ed448",
            source->location);
    json_decref(keys);
    if (err != APM_OK && err != APM_ERR_UNREACHABLE)
        return command_fail(error, err, "the issuer's keys: %s", detail.text);
    if (err != APM_OK)
        tell_warning("warning: the gateway has to reach %s", detail.text);
    return APM_OK;
}

enum apm_err issuer_rule_read(const struct issuer_request *request, struct oidc_rule *ret_rule,
                              struct command_error *ret_error)
{
    const int n_needed =
        (request->issuer != nullptr) + (request->audience != nullptr) + (request->claims.n > 0);

    memset(ret_rule, 0, sizeof(*ret_rule));
    if (n_needed == 0 && request->jwks == nullptr && request->subject_claim == nullptr &&
        request->issuer_ca == nullptr && !request->is_needed)
        return APM_OK;
    if (n_needed < 3)
        return command_fail(ret_error, APM_ERR_USAGE,
                            "a caller with OIDC tokens needs --issuer, --audience and --claim");

    if (read_given(request, ret_rule, ret_error) != APM_OK ||
        (request->jwks == nullptr && discover(ret_rule, ret_error) != APM_OK))
        return ret_error->err;
    return try_keys(&ret_rule->keys, ret_error);
}
