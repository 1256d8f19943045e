#include "services/cli/etcd/import_source.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/http.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>

#include "common/platform/os/buf.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/limits.h"

#define CONNECT_TIMEOUT_S 10
#define READ_TIMEOUT_S 60
#define ANSWER_BYTES_MAX (64u * MIB)

static const char *last_trouble(void)
{
    unsigned long code = ERR_get_error();
    const char *reason =
        ERR_SYSTEM_ERROR(code) ? strerror(ERR_GET_REASON(code)) : ERR_reason_error_string(code);

    /* OpenSSL also retries a refused connection until its time is over. */
    if (ERR_GET_LIB(code) == ERR_LIB_BIO && ERR_GET_REASON(code) == BIO_R_CONNECT_TIMEOUT)
        return "nothing accepts connections there";
    return reason != NULL ? reason : "no answer";
}

/* NULL: it has failed. */
static BIO *connect_to(const struct import_source *source)
{
    const struct timeval timeout = {.tv_sec = READ_TIMEOUT_S};
    BIO *bio = BIO_new_connect(source->host);
    SSL *session = NULL;

    (void)BIO_set_conn_port(bio, source->port);
    if (BIO_do_connect_retry(bio, CONNECT_TIMEOUT_S, 1) <= 0) {
        BIO_free_all(bio);
        return NULL;
    }
    int fd = (int)BIO_get_fd(bio, NULL);
    (void)BIO_socket_nbio(fd, 0);
    (void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout));
    if (source->tls == NULL)
        return bio;
    const char *name = BIO_get_conn_hostname(bio);
    bio = BIO_push(BIO_new_ssl(source->tls, 1), bio);
    (void)BIO_get_ssl(bio, &session);
    if (SSL_set1_host(session, name) == 1 && SSL_set_tlsext_host_name(session, name) == 1 &&
        BIO_do_handshake(bio) == 1)
        return bio;
    BIO_free_all(bio);
    return NULL;
}

/* With HTTP/1.0, an answer has no chunks and ends with its connection. */
static void transfer(const struct import_source *source, const char *path, const char *body,
                     struct buf *answer)
{
    bool has_token = source->token != NULL;
    char *request =
        mem_printf("POST /v3/%s HTTP/1.0\r\nHost: %s:%s\r\nContent-Length: %zu%s%s\r\n\r\n%s", path,
                   source->host, source->port, strlen(body), has_token ? "\r\nAuthorization: " : "",
                   has_token ? source->token : "", body);
    BIO *bio = connect_to(source);
    char part[16 * KIB];
    int n = bio != NULL ? BIO_puts(bio, request) : 0;

    while (n > 0 && !answer->overflow && (n = BIO_read(bio, part, sizeof(part))) > 0)
        (void)buf_append(answer, part, (size_t)n);
    BIO_free_all(bio);
    free(request);
}

json_t *import_source_call(const struct import_source *source, const char *path, json_t *request,
                           struct command_error *ret_error)
{
    char *body = json_dumps(request, JSON_COMPACT);
    struct buf text;

    buf_init(&text, ANSWER_BYTES_MAX);
    ERR_clear_error();
    transfer(source, path, body != NULL ? body : "{}", &text);
    const char *content = strstr(buf_str(&text), "\r\n\r\n");
    json_t *answer = content != NULL && !text.overflow ? json_loads(content, 0, NULL) : NULL;
    const char *refusal = json_string_value(json_object_get(answer, "message"));
    if (text.size == 0) {
        (void)command_fail(ret_error, APM_ERR_UNREACHABLE, "etcd at %s:%s: %s", source->host,
                           source->port, last_trouble());
        command_hint(
            ret_error,
            source->tls == NULL
                ? "check the URL, and that etcd runs"
                : "check the URL; https may need --etcd-cacert, --etcd-cert and --etcd-key");
    } else if (text.overflow) {
        (void)command_fail(ret_error, APM_ERR_TOO_LARGE, "etcd's answer to %s exceeds 64 MiB",
                           path);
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
    free(body);
    json_decref(request);
    if (ret_error->err == APM_OK)
        return answer;
    json_decref(answer);
    return NULL;
}

static enum apm_err open_tls(const struct invocation *invocation, struct import_source *source,
                             struct command_error *error)
{
    const char *authority = invocation->option[OPTION_etcd_cacert],
               *certificate = invocation->option[OPTION_etcd_cert],
               *key = invocation->option[OPTION_etcd_key];
    SSL_CTX *tls = source->tls = SSL_CTX_new(TLS_client_method());

    SSL_CTX_set_verify(tls, SSL_VERIFY_PEER, NULL);
    if ((authority != NULL ? SSL_CTX_load_verify_file(tls, authority)
                           : SSL_CTX_set_default_verify_paths(tls)) != 1)
        return command_fail(error, APM_ERR_BAD_INPUT, "--etcd-cacert: %s", last_trouble());
    if (certificate != NULL && SSL_CTX_use_certificate_chain_file(tls, certificate) != 1)
        return command_fail(error, APM_ERR_BAD_INPUT, "--etcd-cert: %s", last_trouble());
    if (certificate != NULL &&
        SSL_CTX_use_PrivateKey_file(tls, key != NULL ? key : certificate, SSL_FILETYPE_PEM) != 1)
        return command_fail(error, APM_ERR_BAD_INPUT,
                            "--etcd-key: give the PEM key of --etcd-cert (%s)", last_trouble());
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
    if (is_tls && open_tls(invocation, source, ret_error) != APM_OK)
        return ret_error->err;
    return user != NULL && user[0] != 0 ? sign_in(source, user, ret_error) : APM_OK;
}

void import_source_close(struct import_source *source)
{
    OPENSSL_free(source->host);
    OPENSSL_free(source->port);
    SSL_CTX_free(source->tls);
    free(source->token);
}
