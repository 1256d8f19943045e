#include "services/cli/gateway/credential.h"

#include <openssl/x509.h>
#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "common/platform/keys/pem.h"
#include "common/platform/keys/private_file.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"
#include "common/platform/os/clock.h"

/* The file may also hold the client's private key. NULL: it has no certificate. */
static X509 *first_certificate(struct private_file *file)
{
    struct private_text room;
    uint8_t der[PRIVATE_FILE_BYTES_MAX];
    const uint8_t *at = der;
    size_t size = pem_decode(private_file_text(file, &room), "CERTIFICATE", der, sizeof(der));

    private_text_wipe(&room);
    return size > 0 ? d2i_X509(NULL, &at, (long)size) : NULL;
}

static enum apm_err read_fingerprint(const char *path, struct hash *ret_fingerprint,
                                     struct command_error *error)
{
    struct error_detail detail = {""};
    struct private_file file;

    enum apm_err err = private_file_read(path, PRIVATE_FILE_UNCHECKED, &file, &detail);
    X509 *certificate = err == APM_OK ? first_certificate(&file) : NULL;
    private_file_wipe(&file);
    if (err != APM_OK)
        return command_fail(error, err, "--certificate: %s", detail.text);
    if (certificate == NULL) {
        (void)command_fail(error, APM_ERR_BAD_INPUT, "--certificate: %s has no PEM certificate",
                           path);
        command_hint(error, "give the file with BEGIN CERTIFICATE; `openssl x509 -inform der` "
                            "converts a binary one");
        return error->err;
    }
    if (X509_cmp_current_time(X509_get0_notAfter(certificate)) < 0)
        err = command_fail(error, APM_ERR_BAD_INPUT, "--certificate: %s has expired", path);
    else
        MUST(X509_digest(certificate, EVP_sha256(), ret_fingerprint->b, NULL) == 1);
    X509_free(certificate);
    return err;
}

enum apm_err credential_new(const struct invocation *invocation, struct caller_file *file,
                            char ret_token[CALLER_TOKEN_BYTES], struct command_error *ret_error)
{
    ret_token[0] = 0;
    file->has_certificate = has_option(invocation, OPTION_certificate);
    if (file->has_certificate)
        return read_fingerprint(invocation->option[OPTION_certificate], &file->credential,
                                ret_error);
    caller_token_new(ret_token);
    file->credential = caller_token_hash(span_of(ret_token, strlen(ret_token)));
    return APM_OK;
}

json_t *credential_describe(const struct caller_file *file)
{
    json_t *json =
        json_pack("{s:s, s:s, s:s, s:s, s:s, s:s}", "name", file->name, "namespace", file->space,
                  "prefix", file->prefix, "rights", file->rights, "capability", file->capability,
                  "credential", file->has_certificate ? "certificate" : "token");

    if (file->has_certificate)
        (void)json_object_set_new(json, "certificate_sha256",
                                  json_of_hex(file->credential.b, sizeof(file->credential.b)));
    if (file->previous_until_ms > clock_wall_ms())
        (void)json_object_set_new(json, "previous_until_ms",
                                  json_integer((json_int_t)file->previous_until_ms));
    return json;
}

void credential_report(const struct invocation *invocation, const struct caller_file *file,
                       const char *token)
{
    if (say_is_json(invocation)) {
        json_t *json = credential_describe(file);
        if (!file->has_certificate)
            (void)json_object_set_new(json, "token", json_string(token));
        output_json(json);
        json_decref(json);
        return;
    }
    print_field("caller", "%s", file->name);
    print_field("namespace", "%s", file->space);
    print_field("prefix", "%s", file->prefix[0] != 0 ? file->prefix : "(all names)");
    print_field("rights", "%s", file->rights);
    print_field("capability", "%s", file->capability);
    if (file->has_certificate) {
        print_field("certificate", "%s", hash_to_text(&file->credential).text);
        return;
    }
    print_field("token", "%s", token);
    (void)fflush(stdout);
    (void)fprintf(stderr, "apm2: note: keep the token now; only its hash is stored\n");
}
