#include "services/cli/etcd/import_source.h"

#include <openssl/err.h>
#include <openssl/http.h>
#include <openssl/pem.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "common/platform/os/buf.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/limits.h"

#define CONNECT_TIMEOUT_S 10
#define READ_TIMEOUT_S 60
#define ANSWER_BYTES_MAX (64u * MIB)

/* NULL for NULL. */
static const char *text_in(BIO *memory)
{
    char *text = NULL;

    if (memory != NULL)
        (void)BIO_get_mem_data(memory, &text);
    return text;
}

json_t *import_source_call(struct import_source *source, const char *path, json_t *request,
                           struct command_error *ret_error)
{
    char *body = json_dumps(request, JSON_COMPACT);
    char *url = mem_printf("%s://%s:%s/v3/%s", source->is_tls ? "https" : "http", source->host,
                           source->port, path);
    const struct fetch_request fetch = {.url = url,
                                        .body = body != NULL ? body : "{}",
                                        .authority = text_in(source->authority),
                                        .bytes_max = ANSWER_BYTES_MAX,
                                        .peer = &source->peer};
    struct error_detail why;
    struct buf text = {0};
    unsigned status = 0;

    const enum apm_err err = http_fetch(&fetch, &status, &text, &why);
    json_t *answer = err == APM_OK ? json_loads(buf_str(&text), 0, NULL) : NULL;
    /* etcd has no code for most refusals, so only its words tell them apart. */
    const char *refusal = json_string_value(json_object_get(answer, "message"));
    if (err == APM_ERR_CONFIG) {
        (void)command_fail(ret_error, err, "%s", why.text);
    } else if (err == APM_ERR_UNREACHABLE) {
        (void)command_fail(ret_error, err, "etcd at %s:%s: %s", source->host, source->port,
                           why.text);
        command_hint(ret_error,
                     source->is_tls
                         ? "check the URL; https may need --etcd-cacert, --etcd-cert and --etcd-key"
                         : "check the URL, and that etcd runs");
    } else if (err == APM_ERR_TOO_LARGE) {
        (void)command_fail(ret_error, err, "etcd's answer to %s exceeds 64 MiB", path);
    } else if (refusal != NULL) {
        bool is_large = strstr(refusal, "larger than max") != NULL;
        (void)command_fail(ret_error, is_large ? APM_ERR_TOO_LARGE : APM_ERR_REJECTED,
                           "etcd refuses %s: %.200s", path, refusal);
        if (strstr(refusal, "user") != NULL || strstr(refusal, "permission") != NULL)
            command_hint(ret_error,
                         "set ETCDCTL_USER=NAME:PASSWORD to a user that may read all keys");
    } else if (json_object_get(answer, "header") == NULL) {
        (void)command_fail(ret_error, APM_ERR_FAILED,
                           "%s:%s does not answer as etcd's JSON API does", source->host,
                           source->port);
        command_hint(ret_error,
                     "give a client URL of etcd 3.4 or later that runs with --enable-grpc-gateway");
    }
    buf_release(&text);
    free(url);
    free(body);
    json_decref(request);
    if (ret_error->err == APM_OK)
        return answer;
    json_decref(answer);
    return NULL;
}

static const char *last_trouble(void)
{
    unsigned long code = ERR_get_error();
    const char *reason =
        ERR_SYSTEM_ERROR(code) ? strerror(ERR_GET_REASON(code)) : ERR_reason_error_string(code);

    return reason != NULL ? reason : "it cannot be read";
}

/* Copies the file, which may be a pipe, and returns its first certificate. NULL: it has none. */
static X509 *read_certificates(const char *path, BIO **ret_text)
{
    BIO *file = BIO_new_file(path, "r"), *text = *ret_text = BIO_new(BIO_s_mem());
    char part[4 * KIB];

    for (int n = 0; file != NULL && (n = BIO_read(file, part, sizeof(part))) > 0;)
        (void)BIO_write(text, part, n);
    BIO_free(file);
    (void)BIO_write(text, "", 1);
    BIO *reader = BIO_new_mem_buf(text_in(text), -1);
    X509 *first = PEM_read_bio_X509_AUX(reader, NULL, NULL, NULL);
    BIO_free(reader);
    return first;
}

/* It is decrypted here, so that a passphrase is asked for once, and not for each connection. */
static bool read_key(const char *path, const X509 *certificate, BIO **ret_text)
{
    BIO *file = BIO_new_file(path, "r"), *text = *ret_text = BIO_new(BIO_s_mem());
    EVP_PKEY *key = file != NULL ? PEM_read_bio_PrivateKey(file, NULL, NULL, NULL) : NULL;
    const bool is_read = key != NULL && X509_check_private_key(certificate, key) == 1 &&
                         PEM_write_bio_PrivateKey(text, key, NULL, NULL, 0, NULL, NULL) == 1 &&
                         BIO_write(text, "", 1) == 1;

    EVP_PKEY_free(key);
    BIO_free(file);
    return is_read;
}

/* A wrong file is reported with its option, before anything is sent. */
static enum apm_err open_tls(const struct invocation *invocation, struct import_source *source,
                             struct command_error *error)
{
    const char *authority = invocation->option[OPTION_etcd_cacert],
               *certificate = invocation->option[OPTION_etcd_cert],
               *key = invocation->option[OPTION_etcd_key];
    X509 *first = NULL;

    ERR_clear_error();
    if (authority != NULL && (first = read_certificates(authority, &source->authority)) == NULL)
        return command_fail(error, APM_ERR_BAD_INPUT, "--etcd-cacert: %s", last_trouble());
    X509_free(first);
    if (certificate == NULL)
        return APM_OK;
    if ((first = read_certificates(certificate, &source->certificate)) == NULL)
        return command_fail(error, APM_ERR_BAD_INPUT, "--etcd-cert: %s", last_trouble());
    const bool has_key = read_key(key != NULL ? key : certificate, first, &source->key);
    X509_free(first);
    if (!has_key)
        return command_fail(error, APM_ERR_BAD_INPUT,
                            "--etcd-key: give the PEM key of --etcd-cert (%s)", last_trouble());
    source->peer.certificate = text_in(source->certificate);
    source->peer.key = text_in(source->key);
    return APM_OK;
}

static enum apm_err sign_in(struct import_source *source, const char *user,
                            struct command_error *error)
{
    size_t size = strcspn(user, ":");
    const char *password = user[size] != 0 ? user + size + 1 : getenv("ETCDCTL_PASSWORD");
    json_t *answer = import_source_call(
        source, "auth/authenticate",
        json_pack("{s:s%, s:s*}", "name", user, size, "password", password), error);
    const char *token = json_string_value(json_object_get(answer, "token"));

    source->token = token != NULL ? mem_printf("%.*s", (int)strcspn(token, "\r\n"), token) : NULL;
    source->peer.authorization = source->token;
    json_decref(answer);
    return error->err;
}

enum apm_err import_source_open(const struct invocation *invocation, const char *url,
                                struct import_source *source, struct command_error *ret_error)
{
    const char *user = getenv("ETCDCTL_USER");
    int is_tls = 0;

    if (strpbrk(url, "@, \r\n") != NULL ||
        OSSL_HTTP_parse_url(url, &is_tls, NULL, &source->host, &source->port, NULL, NULL, NULL,
                            NULL) != 1 ||
        source->host[0] == 0)
        return command_fail(
            ret_error, APM_ERR_USAGE,
            "give one URL of etcd without a user, as in https://etcd1.example.net:2379");
    (void)signal(SIGPIPE, SIG_IGN);
    source->is_tls = is_tls != 0;
    source->peer = (struct http_peer){.connect_s = CONNECT_TIMEOUT_S, .silence_s = READ_TIMEOUT_S};
    if (is_tls && open_tls(invocation, source, ret_error) != APM_OK)
        return ret_error->err;
    return user != NULL && user[0] != 0 ? sign_in(source, user, ret_error) : APM_OK;
}

void import_source_close(struct import_source *source)
{
    OPENSSL_free(source->host);
    OPENSSL_free(source->port);
    http_peer_close(&source->peer);
    BIO_free(source->authority);
    BIO_free(source->certificate);
    BIO_free(source->key);
    free(source->token);
}
