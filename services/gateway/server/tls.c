#include "services/gateway/server/tls.h"

#include <errno.h>
#include <gnutls/abstract.h>
#include <gnutls/x509.h>
#include <linux/magic.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/file.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

constexpr unsigned CLIENT_KEY_BITS_MAX = 8192;
constexpr unsigned CLIENT_EXPONENT_BYTES_MAX = 8;

struct tls {
    uint32_t n_references;
    gnutls_certificate_credentials_t credentials;
    gnutls_x509_crt_t certificate;
    int64_t start_s, expiry_s;
};

static bool is_in_date(gnutls_x509_crt_t certificate)
{
    time_t now = (time_t)(clock_wall_ms() / 1000);

    return gnutls_x509_crt_get_activation_time(certificate) <= now &&
           now <= gnutls_x509_crt_get_expiration_time(certificate);
}

static enum apm_err check_readable(const char *setting, const char *path,
                                   struct error_detail *ret_detail)
{
    if (path[0] == 0)
        return explain(ret_detail, APM_ERR_CONFIG, "https needs the setting %s", setting);
    if (access(path, R_OK) != 0)
        return explain(ret_detail, APM_ERR_CONFIG, "%s: cannot read %s: %s", setting,
                       file_name_shown(path), strerror(errno));
    return APM_OK;
}

static bool has_certificate(const char *path)
{
    gnutls_datum_t text = {nullptr, 0};
    gnutls_x509_crt_t certificate;

    if (gnutls_load_file(path, &text) < 0)
        return false;
    MUST(gnutls_x509_crt_init(&certificate) == 0);
    bool is_found = gnutls_x509_crt_import(certificate, &text, GNUTLS_X509_FMT_PEM) == 0;
    gnutls_x509_crt_deinit(certificate);
    gnutls_memset(text.data, 0, text.size); /* it may be the key */
    gnutls_free(text.data);
    return is_found;
}

/* GnuTLS does not say which of the two files it could not use. */
static enum apm_err explain_pair(const char *certificate_path, const char *key_path, int result,
                                 struct error_detail *ret_detail)
{
    if (!has_certificate(certificate_path))
        return explain(ret_detail, APM_ERR_CONFIG,
                       "gateway_tls_certificate: %s has no certificate in PEM; give the file with "
                       "BEGIN CERTIFICATE, or convert it with `openssl x509 -inform der`",
                       certificate_path);
    if (result == GNUTLS_E_CERTIFICATE_KEY_MISMATCH)
        return explain(ret_detail, APM_ERR_CONFIG,
                       "gateway_tls_key: %s is not the key of the first certificate in %s",
                       key_path, certificate_path);
    if (result == GNUTLS_E_DECRYPTION_FAILED)
        return explain(ret_detail, APM_ERR_CONFIG,
                       "gateway_tls_key: %s is encrypted; `openssl pkey` writes a plain copy",
                       key_path);
    return explain(ret_detail, APM_ERR_CONFIG,
                   "gateway_tls_key: %s has no usable private key in PEM, or the chain in %s is "
                   "damaged: %s",
                   key_path, certificate_path, gnutls_strerror(result));
}

/* Kubernetes and Docker mount a secret like this, and only its container sees it. A read-only mount
 * alone proves nothing, because systemd makes one of /etc. */
static bool is_mounted_secret(const char *path, const struct stat *status)
{
    struct statfs mount;

    return status->st_uid == 0 && statfs(path, &mount) == 0 && mount.f_type == TMPFS_MAGIC &&
           (mount.f_flags & ST_RDONLY) != 0;
}

/* A group may read the key of another owner, as Debian's ssl-cert does: that is our access. */
static enum apm_err check_private(const char *path, struct error_detail *ret_detail)
{
    struct stat status;

    if (stat(path, &status) != 0 || is_mounted_secret(path, &status))
        return APM_OK;
    const bool needs_no_group =
        status.st_uid == geteuid() && status.st_uid != 0 && status.st_gid != getegid();
    if ((status.st_mode & (S_IROTH | S_IWOTH | (needs_no_group ? S_IRGRP | S_IWGRP : 0))) == 0)
        return APM_OK;
    return explain_advice(ret_detail, APM_ERR_CONFIG,
                          "gateway_tls_key: mode %04o opens %-s to others; type: chmod %s %s",
                          (unsigned)status.st_mode & 07777, path, needs_no_group ? "600" : "o-rw",
                          path);
}

/* Callers also check the certificate that signed ours. Later ones in the chain may be expired
 * without harm, as cross-signatures for old clients are. */
static void read_period(struct tls *tls)
{
    gnutls_datum_t second;
    gnutls_x509_crt_t issuer;

    tls->start_s = gnutls_x509_crt_get_activation_time(tls->certificate);
    tls->expiry_s = gnutls_x509_crt_get_expiration_time(tls->certificate);
    if (gnutls_certificate_get_crt_raw(tls->credentials, 0, 1, &second) < 0)
        return;
    MUST(gnutls_x509_crt_init(&issuer) == 0);
    if (gnutls_x509_crt_import(issuer, &second, GNUTLS_X509_FMT_DER) == 0 &&
        gnutls_x509_crt_get_expiration_time(issuer) < tls->expiry_s)
        tls->expiry_s = gnutls_x509_crt_get_expiration_time(issuer);
    gnutls_x509_crt_deinit(issuer);
}

enum apm_err tls_read(const char *certificate_path, const char *key_path, struct tls **ret_tls,
                      struct error_detail *ret_detail)
{
    gnutls_datum_t first;

    if (check_readable("gateway_tls_certificate", certificate_path, ret_detail) != APM_OK ||
        check_readable("gateway_tls_key", key_path, ret_detail) != APM_OK)
        return APM_ERR_CONFIG;
    struct tls *tls = mem_new(1, sizeof(*tls));
    tls->n_references = 1;
    MUST(gnutls_certificate_allocate_credentials(&tls->credentials) == 0);
    MUST(gnutls_x509_crt_init(&tls->certificate) == 0);
    int result = gnutls_certificate_set_x509_key_file(tls->credentials, certificate_path, key_path,
                                                      GNUTLS_X509_FMT_PEM);
    if (result >= 0)
        result = gnutls_certificate_get_crt_raw(tls->credentials, 0, 0, &first);
    if (result >= 0)
        result = gnutls_x509_crt_import(tls->certificate, &first, GNUTLS_X509_FMT_DER);
    if (result < 0) {
        tls_unref(&tls);
        return explain_pair(certificate_path, key_path, result, ret_detail);
    }
    if (check_private(key_path, ret_detail) != APM_OK) {
        tls_unref(&tls);
        return APM_ERR_CONFIG;
    }
    read_period(tls);
    *ret_tls = tls;
    return APM_OK;
}

void tls_unref(struct tls **tls)
{
    struct tls *self = *tls;

    *tls = nullptr;
    if (self == nullptr || --self->n_references > 0)
        return;
    gnutls_x509_crt_deinit(self->certificate);
    gnutls_certificate_free_credentials(self->credentials);
    free(self);
}

static bool is_cheap(gnutls_pubkey_t key)
{
    unsigned n_bits = 0;
    gnutls_datum_t exponent = {nullptr, 0};

    (void)gnutls_pubkey_get_pk_algorithm(key, &n_bits);
    if (gnutls_pubkey_export_rsa_raw(key, nullptr, &exponent) == 0)
        gnutls_free(exponent.data);
    return n_bits <= CLIENT_KEY_BITS_MAX && exponent.size <= CLIENT_EXPONENT_BYTES_MAX;
}

/* A stranger chooses the key, and with a huge one the check of its signature takes seconds. */
static int check_client_key(gnutls_session_t session, unsigned type, unsigned when,
                            unsigned is_incoming, const gnutls_datum_t *message)
{
    unsigned n = 0;
    const gnutls_datum_t *chain = gnutls_certificate_get_peers(session, &n);
    gnutls_pubkey_t key;

    (void)type, (void)when, (void)message;
    if (!is_incoming || chain == nullptr || n == 0)
        return 0;
    MUST(gnutls_pubkey_init(&key) == 0);
    bool is_usable =
        gnutls_pubkey_import_x509_raw(key, chain, GNUTLS_X509_FMT_DER, 0) == 0 && is_cheap(key);
    gnutls_pubkey_deinit(key);
    return is_usable ? 0 : GNUTLS_E_CERTIFICATE_ERROR;
}

struct tls *tls_serve(struct tls *tls, gnutls_session_t session, bool asks_for_certificate)
{
    MUST(gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE, tls->credentials) == 0);
    if (asks_for_certificate)
        gnutls_certificate_server_set_request(session, GNUTLS_CERT_REQUEST);
    gnutls_handshake_set_hook_function(session, GNUTLS_HANDSHAKE_CERTIFICATE_VERIFY,
                                       GNUTLS_HOOK_PRE, check_client_key);
    tls->n_references++;
    return tls;
}

/* GnuTLS describes a session only once its handshake is over. */
bool tls_is_established(gnutls_session_t session)
{
    char *description = gnutls_session_get_desc(session);
    bool is_established = description != nullptr;

    gnutls_free(description);
    return is_established;
}

int64_t tls_start_s(const struct tls *tls)
{
    return tls->start_s;
}

int64_t tls_expiry_s(const struct tls *tls)
{
    return tls->expiry_s;
}

bool tls_names_host(const struct tls *tls, const char *host)
{
    return gnutls_x509_crt_check_hostname(tls->certificate, host) != 0;
}

enum tls_client tls_client_fingerprint(gnutls_session_t session, struct hash *ret_fingerprint,
                                       uint64_t *ret_expires_ms)
{
    unsigned n = 0;
    const gnutls_datum_t *chain = gnutls_certificate_get_peers(session, &n);
    gnutls_x509_crt_t certificate;
    size_t size = sizeof(ret_fingerprint->b);

    if (chain == nullptr || n == 0)
        return TLS_CLIENT_NONE;
    MUST(gnutls_x509_crt_init(&certificate) == 0);
    bool is_valid = gnutls_x509_crt_import(certificate, chain, GNUTLS_X509_FMT_DER) == 0 &&
                    is_in_date(certificate);
    if (is_valid)
        *ret_expires_ms = 1000 * (uint64_t)gnutls_x509_crt_get_expiration_time(certificate);
    gnutls_x509_crt_deinit(certificate);
    if (!is_valid)
        return TLS_CLIENT_EXPIRED;
    MUST(gnutls_fingerprint(GNUTLS_DIG_SHA256, chain, ret_fingerprint->b, &size) == 0);
    return TLS_CLIENT_SHOWN;
}

struct client_chain tls_client_chain(gnutls_session_t session)
{
    struct client_chain chain = {.n = 0};
    unsigned n = 0;
    const gnutls_datum_t *shown = gnutls_certificate_get_peers(session, &n);

    for (; shown != nullptr && chain.n < n && chain.n < CLIENT_CHAIN_MAX; chain.n++)
        chain.list[chain.n] = span_of(shown[chain.n].data, shown[chain.n].size);
    return chain;
}
