#include "services/cli/ops/etcd/etcd_link.h"

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/http.h>
#include <openssl/pem.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/limits.h"

constexpr int CONNECT_TIMEOUT_S = 10;
constexpr int PROBE_TIMEOUT_S = 3;
constexpr int READ_TIMEOUT_S = 60;
#define ANSWER_BYTES_MAX (64u * MIB)
constexpr unsigned REPEAT_FOR_MS = 30000;
constexpr int REPEAT_AFTER_MS = 250;
constexpr unsigned SIGN_INS_MAX = 5;

#define USER_HINT "set ETCDCTL_USER=NAME:PASSWORD to a user of that etcd"

/* etcd has no code for most refusals, so only its words tell them apart. */
static const struct known_refusal {
    const char *words;
    enum etcd_refusal refusal;
    const char *hint;
} known_refusals[] = {
    {"invalid auth token", ETCD_REFUSAL_TOKEN, "raise the life of etcd's tokens"},
    {"revision of auth store is old", ETCD_REFUSAL_TOKEN, "stop changing etcd's users and roles"},
    {"user name is empty", ETCD_REFUSAL_TOKEN, USER_HINT},
    {"authentication is not enabled", ETCD_REFUSAL_NO_USERS, ""},
    {"authentication failed", ETCD_REFUSAL_SIGN_IN,
     "check the name and the password in ETCDCTL_USER=NAME:PASSWORD"},
    {"permission denied", ETCD_REFUSAL_PERMISSION,
     "set ETCDCTL_USER=NAME:PASSWORD to a user with the rights for all keys, or name the keys "
     "that this user has with --prefix"},
    {"request is too large", ETCD_REFUSAL_LARGE_REQUEST, "raise etcd's --max-request-bytes"},
    {"larger than max", ETCD_REFUSAL_LARGE_ANSWER, "raise etcd's --max-request-bytes"},
    {"too many operations", ETCD_REFUSAL_OPERATIONS, "raise etcd's --max-txn-ops"},
    {"database space exceeded", ETCD_REFUSAL_NO_SPACE,
     "raise etcd's --quota-backend-bytes, run `etcdctl alarm disarm`, and repeat the command"},
    {"has been compacted", ETCD_REFUSAL_COMPACTED, ""},
    {"is a future revision", ETCD_REFUSAL_FUTURE, ""},
    {"lease already exists", ETCD_REFUSAL_LEASE_EXISTS, ""},
    {"too many requests", ETCD_REFUSAL_FOR_NOW, ""},
};

/* ---- values ---- */

int64_t etcd_link_number(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));

    return text != nullptr ? strtoll(text, nullptr, 10) : 0;
}

uint64_t etcd_link_revision(const json_t *answer)
{
    return (uint64_t)etcd_link_number(json_object_get(answer, "header"), "revision");
}

json_t *etcd_link_of_number(int64_t number)
{
    return json_sprintf("%lld", (long long)number);
}

json_t *etcd_link_of_bytes(struct span bytes)
{
    uint8_t *text = mem_resize(nullptr, (bytes.size + 2) / 3 * 4 + 1);
    const int size = EVP_EncodeBlock(text, bytes.data, (int)bytes.size);
    json_t *json = json_stringn_nocheck((const char *)text, (size_t)size);

    free(text);
    return json;
}

struct span etcd_link_bytes(const json_t *object, const char *name, struct buf *room,
                            struct command_error *ret_error)
{
    const char *text = json_string_value(json_object_get(object, name));
    const size_t length = json_string_length(json_object_get(object, name)), size = length / 4 * 3;

    buf_clear(room);
    if (length == 0)
        return buf_span(room);
    uint8_t *bytes = length % 4 == 0 ? buf_reserve(room, size) : nullptr;
    if (bytes != nullptr && EVP_DecodeBlock(bytes, (const uint8_t *)text, (int)length) == (int)size)
        buf_grow(room, size - (text[length - 1] == '=') - (text[length - 2] == '='));
    else
        (void)command_fail(ret_error, APM_ERR_FAILED, "etcd has sent a %s that is not base64",
                           name);
    return buf_span(room);
}

/* ---- one request ---- */

/* nullptr for nullptr. */
static const char *text_in(BIO *memory)
{
    char *text = nullptr;

    if (memory != nullptr)
        (void)BIO_get_mem_data(memory, &text);
    return text;
}

struct reply {
    enum apm_err err;
    struct error_detail why;
    unsigned status;
    struct buf text;
};

/* Without a body it is a GET. Release the reply's text. */
static struct reply fetch(struct etcd_link *link, const char *folder, const char *path,
                          const char *body)
{
    char *url = mem_printf("%s://%s:%s/%s%s", link->is_tls ? "https" : "http", link->host,
                           link->port, folder, path);
    const struct fetch_request request = {.url = url,
                                          .body = body,
                                          .authority = text_in(link->authority),
                                          .bytes_max = ANSWER_BYTES_MAX,
                                          .peer = &link->peer};
    struct reply reply = {0};

    reply.err = http_fetch(&request, &reply.status, &reply.text, &reply.why);
    free(url);
    return reply;
}

static void explain_refusal(struct etcd_link *link, const char *path, const char *words,
                            struct command_error *error)
{
    (void)command_fail(error, APM_ERR_REJECTED, "etcd refuses %s: %.200s", path, words);
    for (size_t i = 0; i < N_ELEMENTS(known_refusals); i++) {
        if (strstr(words, known_refusals[i].words) == nullptr)
            continue;
        link->refusal = known_refusals[i].refusal;
        command_hint(error, "%-s", known_refusals[i].hint);
        return;
    }
}

/* A server of gRPC alone drops a connection in HTTP/1. In HTTP/2 it refuses JSON with status 415.
 */
static bool serves_only_grpc(const struct etcd_link *link)
{
    struct etcd_link probe = etcd_link_another(link);

    probe.peer.is_http2 = true;
    probe.peer.connect_s = probe.peer.silence_s = PROBE_TIMEOUT_S;
    struct reply reply = fetch(&probe, "", "version", nullptr);
    buf_release(&reply.text);
    etcd_link_close(&probe);
    return reply.err == APM_OK && reply.status == 415;
}

static void explain_silence(struct etcd_link *link, const char *path, const struct reply *reply,
                            struct command_error *error)
{
    const bool has_answered = link->cluster_id[0] != 0;

    if (reply->err == APM_ERR_CONFIG) {
        (void)command_fail(error, reply->err, "%s", reply->why.text);
    } else if (reply->err == APM_ERR_TOO_LARGE) {
        link->refusal = ETCD_REFUSAL_LARGE_ANSWER;
        (void)command_fail(error, reply->err, "etcd's answer to %s exceeds 64 MiB", path);
    } else if (!has_answered && serves_only_grpc(link)) {
        (void)command_fail(error, APM_ERR_FAILED,
                           "%s:%s serves only gRPC, and this command needs etcd's JSON API",
                           link->host, link->port);
        command_hint(error, "give one of the URLs of etcd's --listen-client-http-urls");
    } else if (reply->err == APM_ERR_UNREACHABLE || (reply->err != APM_OK && has_answered)) {
        link->refusal = has_answered ? ETCD_REFUSAL_FOR_NOW : ETCD_REFUSAL_NONE;
        (void)command_fail(error, APM_ERR_UNREACHABLE, "etcd at %s:%s: %s", link->host, link->port,
                           reply->why.text);
        command_hint(error,
                     link->is_tls && !has_answered
                         ? "check the URL; https may need --etcd-cacert, --etcd-cert and --etcd-key"
                         : "check the URL, and that etcd runs");
    } else if (strstr(buf_str(&reply->text), "CommonName") != nullptr) {
        (void)command_fail(error, APM_ERR_REJECTED,
                           "an etcd with users takes no client certificate with a common name on "
                           "its JSON API, and --etcd-cert has one");
        command_hint(error, "issue a certificate whose subject has no CN, and " USER_HINT);
    } else {
        (void)command_fail(error, APM_ERR_FAILED, "%s:%s does not answer as etcd's JSON API does",
                           link->host, link->port);
        command_hint(error,
                     "give a client URL of etcd 3.4 or later that runs with --enable-grpc-gateway");
    }
}

/* A stream, such as that of a keep-alive, wraps its answer or its error. */
static json_t *unwrap(json_t *answer)
{
    json_t *result = json_object_get(answer, "result"), *error = json_object_get(answer, "error");

    return json_is_object(result) ? result : json_is_object(error) ? error : answer;
}

static json_t *post_once(struct etcd_link *link, const char *path, const char *body,
                         struct command_error *error)
{
    struct reply reply = fetch(link, "v3/", path, body);
    json_t *whole = reply.err == APM_OK ? json_loads(buf_str(&reply.text), 0, nullptr) : nullptr;
    json_t *answer = json_incref(unwrap(whole));
    const json_t *header = json_object_get(answer, "header");
    const char *words = json_string_value(json_object_get(answer, "message"));

    link->refusal = ETCD_REFUSAL_NONE;
    if (words != nullptr) {
        link->refusal = reply.status == 503 ? ETCD_REFUSAL_FOR_NOW : ETCD_REFUSAL_NONE;
        explain_refusal(link, path, words, error);
    } else if (header == nullptr) {
        explain_silence(link, path, &reply, error);
    } else if (link->cluster_id[0] == 0 &&
               !json_field_text(header, "cluster_id", link->cluster_id, sizeof(link->cluster_id))) {
        link->cluster_id[0] = '0';
    }
    buf_release(&reply.text);
    json_decref(whole);
    if (error->err == APM_OK)
        return answer;
    json_decref(answer);
    return nullptr;
}

bool etcd_link_excuse(const struct etcd_link *link, enum etcd_refusal refusal,
                      struct command_error *error)
{
    if (error->err == APM_OK || link->refusal != refusal)
        return false;
    *error = (struct command_error){0};
    return true;
}

/* ---- repeats ---- */

static json_t *post(struct etcd_link *link, const char *path, const char *body,
                    struct command_error *error)
{
    json_t *answer = post_once(link, path, body, error);
    const uint64_t end_ms = clock_mono_ms() + REPEAT_FOR_MS;

    while (clock_mono_ms() < end_ms && etcd_link_excuse(link, ETCD_REFUSAL_FOR_NOW, error)) {
        (void)poll(nullptr, 0, REPEAT_AFTER_MS);
        answer = post_once(link, path, body, error);
    }
    return answer;
}

/* As with etcdctl, a user does no harm if etcd has none. */
static enum apm_err sign_in(struct etcd_link *link, struct command_error *error)
{
    const size_t size = strcspn(link->user, ":");
    const char *password =
        link->user[size] != 0 ? link->user + size + 1 : getenv("ETCDCTL_PASSWORD");
    json_t *request = json_pack("{s:s%, s:s*}", "name", link->user, size, "password", password);

    if (request == nullptr)
        return command_fail(error, APM_ERR_USAGE, "etcd's user and password must be UTF-8");
    char *body = json_into_text(request, JSON_COMPACT);
    link->peer.authorization = nullptr; /* etcd would refuse this request too for an old token */
    json_t *answer = post(link, "auth/authenticate", body, error);
    const char *token = json_string_value(json_object_get(answer, "token"));
    free(link->token);
    link->token =
        token != nullptr ? mem_printf("%.*s", (int)strcspn(token, "\r\n"), token) : nullptr;
    link->peer.authorization = link->token;
    (void)etcd_link_excuse(link, ETCD_REFUSAL_NO_USERS, error);
    json_decref(answer);
    free(body);
    return error->err;
}

json_t *etcd_link_call(struct etcd_link *link, const char *path, json_t *request,
                       struct command_error *ret_error)
{
    char *body = json_into_text(request, JSON_COMPACT);

    link->refusal = ETCD_REFUSAL_NONE;
    json_t *answer = ret_error->err == APM_OK ? post(link, path, body, ret_error) : nullptr;
    for (uint32_t n = 0; n < SIGN_INS_MAX && link->user != nullptr &&
                         etcd_link_excuse(link, ETCD_REFUSAL_TOKEN, ret_error) &&
                         sign_in(link, ret_error) == APM_OK;
         n++)
        answer = post(link, path, body, ret_error);
    free(body);
    return answer;
}

/* ---- metrics ---- */

/* -1: there is none. `line` is a line break, the name and a blank. */
static double metric_in(const struct buf *text, const char *line)
{
    const char *found = strstr(buf_str(text), line);

    return found != nullptr ? strtod(found + strlen(line), nullptr) : -1;
}

uint64_t etcd_link_free_bytes(struct etcd_link *link)
{
    struct reply reply = fetch(link, "", "metrics", nullptr);
    const double quota = metric_in(&reply.text, "\netcd_server_quota_backend_bytes "),
                 used = metric_in(&reply.text, "\netcd_mvcc_db_total_size_in_use_in_bytes ");

    buf_release(&reply.text);
    if (!(quota > 0 && quota < (double)INT64_MAX && used >= 0))
        return UINT64_MAX;
    return quota > used ? (uint64_t)(quota - used) : 0;
}

/* ---- opening ---- */

static const char *last_trouble(void)
{
    unsigned long code = ERR_get_error();
    const char *reason =
        ERR_SYSTEM_ERROR(code) ? strerror(ERR_GET_REASON(code)) : ERR_reason_error_string(code);

    return reason != nullptr ? reason : "it cannot be read";
}

/* Copies the file, which may be a pipe, and returns its first certificate. nullptr: it has none. */
static X509 *read_certificates(const char *path, BIO **ret_text)
{
    BIO *file = BIO_new_file(path, "r"), *text = *ret_text = BIO_new(BIO_s_mem());
    char part[4 * KIB];

    for (int n = 0; file != nullptr && (n = BIO_read(file, part, sizeof(part))) > 0;)
        (void)BIO_write(text, part, n);
    BIO_free(file);
    (void)BIO_write(text, "", 1);
    BIO *reader = BIO_new_mem_buf(text_in(text), -1);
    X509 *first = PEM_read_bio_X509_AUX(reader, nullptr, nullptr, nullptr);
    BIO_free(reader);
    return first;
}

/* It is decrypted here, so that a passphrase is asked for once, and not for each connection. */
static bool read_key(const char *path, const X509 *certificate, BIO **ret_text)
{
    BIO *file = BIO_new_file(path, "r"), *text = *ret_text = BIO_new(BIO_s_mem());
    EVP_PKEY *key =
        file != nullptr ? PEM_read_bio_PrivateKey(file, nullptr, nullptr, nullptr) : nullptr;
    const bool is_read =
        key != nullptr && X509_check_private_key(certificate, key) == 1 &&
        PEM_write_bio_PrivateKey(text, key, nullptr, nullptr, 0, nullptr, nullptr) == 1 &&
        BIO_write(text, "", 1) == 1;

    EVP_PKEY_free(key);
    BIO_free(file);
    return is_read;
}

/* A wrong file is reported with its option, before anything is sent. */
static enum apm_err open_tls(const struct etcd_tls *tls, struct etcd_link *link,
                             struct command_error *error)
{
    const char *authority = tls->authority, *certificate = tls->certificate, *key = tls->key;
    X509 *first = nullptr;

    ERR_clear_error();
    if (authority != nullptr && (first = read_certificates(authority, &link->authority)) == nullptr)
        return command_fail(error, APM_ERR_BAD_INPUT, "--etcd-cacert: %s", last_trouble());
    X509_free(first);
    if (certificate == nullptr)
        return APM_OK;
    if ((first = read_certificates(certificate, &link->certificate)) == nullptr)
        return command_fail(error, APM_ERR_BAD_INPUT, "--etcd-cert: %s", last_trouble());
    const bool has_key = read_key(key != nullptr ? key : certificate, first, &link->key);
    X509_free(first);
    if (!has_key)
        return command_fail(error, APM_ERR_BAD_INPUT,
                            "--etcd-key: give the PEM key of --etcd-cert (%s)", last_trouble());
    link->peer.certificate = text_in(link->certificate);
    link->peer.key = text_in(link->key);
    return APM_OK;
}

enum apm_err etcd_link_open(const struct etcd_tls *tls, const char *url, struct etcd_link *link,
                            struct command_error *ret_error)
{
    const char *user = getenv("ETCDCTL_USER");
    int is_tls = 0;

    if (strpbrk(url, "@, \r\n") != nullptr ||
        OSSL_HTTP_parse_url(url, &is_tls, nullptr, &link->host, &link->port, nullptr, nullptr,
                            nullptr, nullptr) != 1 ||
        link->host[0] == 0)
        return command_fail(
            ret_error, APM_ERR_USAGE,
            "give one URL of etcd without a user, as in https://etcd1.example.net:2379");
    (void)signal(SIGPIPE, SIG_IGN);
    link->is_tls = is_tls != 0;
    link->peer = (struct http_peer){.connect_s = CONNECT_TIMEOUT_S, .silence_s = READ_TIMEOUT_S};
    link->user = user != nullptr && user[0] != 0 ? user : nullptr;
    if (is_tls && open_tls(tls, link, ret_error) != APM_OK)
        return ret_error->err;
    return link->user != nullptr ? sign_in(link, ret_error) : APM_OK;
}

struct etcd_link etcd_link_another(const struct etcd_link *original)
{
    struct etcd_link link = *original;

    link.is_another = true;
    link.peer.handle = nullptr;
    link.peer.authorization = link.token = link.token != nullptr ? mem_strdup(link.token) : nullptr;
    return link;
}

void etcd_link_close(struct etcd_link *link)
{
    http_peer_close(&link->peer);
    free(link->token);
    if (link->is_another)
        return;
    OPENSSL_free(link->host);
    OPENSSL_free(link->port);
    BIO_free(link->authority);
    BIO_free(link->certificate);
    BIO_free(link->key);
}
