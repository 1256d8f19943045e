#include "services/cli/ops/gateway/credential.h"

#include <openssl/x509.h>
#include <sodium.h>

#include "common/platform/json/json_field.h"
#include "common/platform/keys/pem.h"
#include "common/platform/keys/private_file.h"
#include "common/platform/os/clock.h"
#include "common/pure/base/must.h"

/* The file may also hold the client's private key. nullptr: it has no certificate. */
static X509 *first_certificate(struct private_file *file)
{
    uint8_t der[PRIVATE_FILE_BYTES_MAX];
    const uint8_t *at = der;
    size_t size = pem_decode(private_file_text(file), "CERTIFICATE", der, sizeof(der));

    return size > 0 ? d2i_X509(nullptr, &at, (long)size) : nullptr;
}

static enum apm_err read_fingerprint(const char *path, struct hash *ret_fingerprint,
                                     struct command_error *error)
{
    struct error_detail detail = {""};
    struct private_file file;

    enum apm_err err = private_file_read(path, PRIVATE_FILE_UNCHECKED, &file, &detail);
    X509 *certificate = err == APM_OK ? first_certificate(&file) : nullptr;
    private_file_wipe(&file);
    if (err != APM_OK)
        return command_fail(error, err, "--certificate: %s", detail.text);
    if (certificate == nullptr) {
        (void)command_fail(error, APM_ERR_BAD_INPUT, "--certificate: %s has no PEM certificate",
                           path);
        command_hint(error, "give the file with BEGIN CERTIFICATE; `openssl x509 -inform der` "
                            "converts a binary one, and text has to be saved as UTF-8");
        return error->err;
    }
    if (X509_cmp_current_time(X509_get0_notAfter(certificate)) < 0)
        err = command_fail(error, APM_ERR_BAD_INPUT, "--certificate: %s has expired", path);
    else
        MUST(X509_digest(certificate, EVP_sha256(), ret_fingerprint->b, nullptr) == 1);
    X509_free(certificate);
    return err;
}

enum apm_err credential_new(const struct credential_request *request, struct caller_file *file,
                            char ret_token[CALLER_TOKEN_BYTES], struct command_error *ret_error)
{
    ret_token[0] = 0;
    file->has_certificate = request->certificate != nullptr;
    if (file->has_certificate && request->oidc.issuer != nullptr)
        return command_fail(ret_error, APM_ERR_USAGE, "give --issuer or a certificate, not both");
    if (issuer_rule_read(&request->oidc, &file->oidc, ret_error) != APM_OK)
        return ret_error->err;
    if (request->authority.path != nullptr) {
        if (file->has_certificate || file->oidc.issuer[0] != 0)
            return command_fail(ret_error, APM_ERR_USAGE, "give --%s or --authority, not both",
                                file->has_certificate ? "certificate" : "issuer");
        file->has_certificate = true;
        file->credential = (struct hash){{0}};
        return authority_file_read(&request->authority, file, ret_error);
    }
    if (authority_file_find_name(&request->authority) != nullptr)
        return command_fail(ret_error, APM_ERR_USAGE, "%s needs --authority",
                            authority_file_find_name(&request->authority));
    file->authorities.n = 0;
    if (file->oidc.issuer[0] != 0) {
        file->credential = oidc_rule_hash(&file->oidc);
        return APM_OK;
    }
    if (file->has_certificate)
        return read_fingerprint(request->certificate, &file->credential, ret_error);
    caller_token_new(ret_token);
    file->credential = caller_token_hash(span_of(ret_token, strlen(ret_token)));
    return APM_OK;
}

struct hash credential_authority_hash(const struct caller_file *file, uint32_t i)
{
    const struct span der = client_authorities_at(&file->authorities, i);
    struct hash fingerprint;

    (void)crypto_hash_sha256(fingerprint.b, der.data, der.size);
    return fingerprint;
}

static void describe_authorities(const struct caller_file *file, json_t *json)
{
    json_t *list = json_array();

    for (uint32_t i = 0; i < file->authorities.n; i++)
        (void)json_array_append_new(
            list, json_of_hex(credential_authority_hash(file, i).b, sizeof(struct hash)));
    (void)json_object_set_new(json, "credential", json_string("authority"));
    (void)json_object_set_new(json, client_name_field(file->authorities.name.kind),
                              json_string(file->authorities.name.text));
    (void)json_object_set_new(json, "authorities_sha256", list);
}

json_t *credential_describe(const struct caller_file *file)
{
    const struct caller_grant *first = &file->grants.list[0];
    json_t *json =
        json_pack("{s:s, s:s, s:s, s:s, s:s, s:o, s:s}", "name", file->name, "namespace",
                  file->space, "prefix", first->prefix, "rights", first->rights, "capability",
                  first->capability, "grants", caller_grants_json(&file->grants), "credential",
                  file->has_certificate ? "certificate" : "token");

    if (file->login_max_ms != 0)
        json_set_u64(json, "login_max_ms", file->login_max_ms);
    if (file->authorities.n > 0)
        describe_authorities(file, json);
    else if (file->has_certificate)
        (void)json_object_set_new(json, "certificate_sha256",
                                  json_of_hex(file->credential.b, sizeof(file->credential.b)));
    if (file->oidc.issuer[0] != 0)
        (void)json_object_update_new(json, json_pack("{s:s, s:o, s:b}", "credential", "oidc",
                                                     "oidc", oidc_rule_json(&file->oidc), "login",
                                                     file->allows_login));
    caller_file_describe_key_rights(file, json);
    if (file->previous_until_ms > clock_wall_ms())
        (void)json_object_set_new(json, "previous_until_ms",
                                  json_integer((json_int_t)file->previous_until_ms));
    return json;
}

enum apm_err credential_check_rule(const struct caller_file *file, bool is_voter,
                                   struct command_error *ret_error)
{
    struct rule_risk risk;

    if (!rule_has_slip(&file->oidc, &risk) &&
        !rule_admits_strangers(&file->oidc, is_voter, &risk) &&
        !rule_admits_any_branch(&file->oidc, &risk))
        return APM_OK;
    (void)command_fail(ret_error, APM_ERR_USAGE, "this rule %s", risk.what);
    command_hint(ret_error, "%-s", risk.cure);
    return ret_error->err;
}
