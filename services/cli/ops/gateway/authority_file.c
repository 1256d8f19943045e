#include "services/cli/ops/gateway/authority_file.h"

#include <openssl/x509v3.h>

#include "common/platform/keys/pem.h"
#include "common/platform/keys/private_file.h"
#include "common/pure/base/must.h"

#define LABEL "CERTIFICATE"

static const char *const name_options[CLIENT_NAME_KINDS] = {[CLIENT_COMMON_NAME] = "--common-name",
                                                            [CLIENT_URI] = "--uri",
                                                            [CLIENT_DNS_NAME] = "--dns-name"};

const char *authority_file_find_name(const struct authority_request *request)
{
    for (size_t i = 0; i < N_ELEMENTS(name_options); i++)
        if (request->names[i] != nullptr)
            return name_options[i];
    return nullptr;
}

static enum apm_err read_name(const struct authority_request *request, struct caller_file *file,
                              struct command_error *error)
{
    struct client_name *name = &file->authorities.name;
    uint32_t n_given = 0;

    for (enum client_name_kind kind = 0; kind < CLIENT_NAME_KINDS; kind++) {
        const char *given = request->names[kind];
        const char *flaw = given != nullptr ? client_name_read(kind, given, name) : nullptr;
        if (flaw != nullptr)
            return command_fail(error, APM_ERR_USAGE, "%s: %s", name_options[kind], flaw);
        n_given += given != nullptr;
    }
    if (n_given > 1)
        return command_fail(error, APM_ERR_USAGE,
                            "give only one of --common-name, --uri and --dns-name");
    if (n_given == 1 && strncmp(name->text + (name->text[0] == '/'), "CN=", 3) == 0)
        return command_fail(error, APM_ERR_USAGE, "--common-name: give only what follows CN=");
    if (n_given == 0 && file->authorities.n == 0)
        MUST(client_name_read(CLIENT_COMMON_NAME, file->name, name) == nullptr);
    return APM_OK;
}

/* Adds the text's first certificate, unless it has expired. Returns what is wrong, or nullptr. */
static const char *add_first(struct span text, struct client_authorities *authorities)
{
    uint8_t der[CLIENT_AUTHORITIES_BYTES_MAX];
    const uint8_t *at = der;
    const size_t size = pem_decode(text, LABEL, der, sizeof(der));
    X509 *certificate = d2i_X509(nullptr, &at, (long)size);
    const char *flaw = nullptr;

    if (certificate == nullptr)
        flaw = "is damaged; copy the file again";
    else if (X509_check_ca(certificate) == 0)
        flaw = "is not that of an authority; give its issuer's, or use --certificate";
    else if (X509_cmp_current_time(X509_get0_notAfter(certificate)) > 0 &&
             !client_authorities_add(authorities, span_of(der, size)))
        flaw = "is one too many; give only the authorities of this caller";
    X509_free(certificate);
    return flaw;
}

static enum apm_err add_all(const char *path, struct span text,
                            struct client_authorities *authorities, struct command_error *error)
{
    const uint32_t n = pem_count(text, LABEL);

    if (n == 0) {
        (void)command_fail(error, APM_ERR_BAD_INPUT, "--authority: %s has no PEM certificate",
                           path);
        command_hint(error, "give the file with BEGIN CERTIFICATE; `openssl x509 -inform der` "
                            "converts a binary one, and text has to be saved as UTF-8");
        return error->err;
    }
    authorities->n = 0;
    for (uint32_t i = 1; i <= n; i++, text = pem_skip(text, LABEL)) {
        const char *flaw = add_first(text, authorities);
        if (flaw != nullptr)
            return command_fail(error, APM_ERR_BAD_INPUT, "--authority: certificate %u in %s %s", i,
                                path, flaw);
    }
    if (authorities->n == 0)
        return command_fail(error, APM_ERR_BAD_INPUT,
                            "--authority: %s has expired; give the renewed certificate", path);
    return APM_OK;
}

enum apm_err authority_file_read(const struct authority_request *request, struct caller_file *file,
                                 struct command_error *ret_error)
{
    const char *path = request->path;
    struct error_detail detail = {""};
    struct private_file content; /* it may also hold the authority's key */

    if (read_name(request, file, ret_error) != APM_OK)
        return ret_error->err;
    enum apm_err err = private_file_read(path, PRIVATE_FILE_UNCHECKED, &content, &detail);
    if (err != APM_OK)
        (void)command_fail(ret_error, err, "--authority: %s", detail.text);
    else if (content.size >= sizeof(content.bytes))
        err = command_fail(
            ret_error, APM_ERR_BAD_INPUT,
            "--authority: %s has 16 KiB or more; give only the authorities of this caller", path);
    else
        err = add_all(path, private_file_text(&content), &file->authorities, ret_error);
    private_file_wipe(&content);
    return err;
}
