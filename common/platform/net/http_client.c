#include "common/platform/net/http_client.h"

#define CURL_DISABLE_TYPECHECK
#include <arpa/inet.h>
#include <curl/curl.h>
#include <dlfcn.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"

#define LIBRARY "libcurl.so.4"
#define PLAIN "http://"
#define SECURE "https://"
constexpr int RECONNECT_MS = 20;

/* ---- the library ---- */

#define CURL_FUNCTIONS(X)                                                                          \
    X(global_init)                                                                                 \
    X(easy_reset)                                                                                  \
    X(easy_init) X(easy_setopt) X(easy_perform) X(easy_getinfo) X(easy_cleanup) X(easy_strerror)

#define FUNCTION_POINTER(name) typeof(curl_##name) *name; /* NOLINT(bugprone-macro-parentheses) */
struct library {
    CURL_FUNCTIONS(FUNCTION_POINTER)
};

static bool find_function(void *library, const char *name, void *ret_pointer)
{
    const void *found = dlsym(library, name);

    memcpy(ret_pointer, (const void *)&found, sizeof(found));
    return found != nullptr;
}

/* It is never unloaded. Its initialisation may be repeated, and is thread-safe from 7.84 on. */
static bool load_library(struct library *curl)
{
    void *library = dlopen(LIBRARY, RTLD_NOW);

#define FIND_FUNCTION(name) find_function(library, "curl_" #name, (void *)&curl->name) &&
    return library != nullptr && CURL_FUNCTIONS(FIND_FUNCTION)
                                         curl->global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK;
}

/* ---- addresses ---- */

static bool is_visible_ascii(const char *text)
{
    while (*text > ' ' && *text <= '~')
        text++;
    return *text == 0;
}

static bool is_loopback(const char *authority)
{
    const size_t size =
        authority[0] == '[' ? strcspn(authority, "]") + 1 : strcspn(authority, ":/?");
    struct in_addr address;
    char host[32];

    (void)snprintf(host, sizeof(host), "%.*s", (int)size, authority);
    return strcmp(host, "localhost") == 0 || strcmp(host, "[::1]") == 0 ||
           (inet_pton(AF_INET, host, &address) == 1 && ntohl(address.s_addr) >> 24 == 127);
}

static const char *authority_of(const char *url)
{
    return url + strcspn(url, "/") + 2;
}

bool http_url_is_safe(const char *url)
{
    const bool is_secure = strncmp(url, SECURE, strlen(SECURE)) == 0;

    if (!is_secure && strncmp(url, PLAIN, strlen(PLAIN)) != 0)
        return false;
    const char *authority = authority_of(url);
    const size_t size = strcspn(authority, "/");
    return is_visible_ascii(url) && size > 0 && memchr(authority, '@', size) == nullptr &&
           (is_secure || is_loopback(authority));
}

/* ---- the request ---- */

static size_t on_data(const char *data, size_t size, size_t n, void *body)
{
    return buf_append(body, data, size * n) ? size * n : 0;
}

static CURLcode set_pem(const struct library *curl, CURL *handle, CURLoption option,
                        const char *text)
{
    const struct curl_blob pem = {(void *)(uintptr_t)text, strlen(text), CURL_BLOB_COPY};

    return curl->easy_setopt(handle, option, &pem);
}

static CURLcode trust_only(const struct library *curl, CURL *handle, const char *authority)
{
    (void)curl->easy_setopt(handle, CURLOPT_CAINFO, nullptr);
    (void)curl->easy_setopt(handle, CURLOPT_CAPATH, nullptr);
    return set_pem(curl, handle, CURLOPT_CAINFO_BLOB, authority);
}

/* OpenSSL passes over a file that is missing or empty, while libcurl would fail. */
static bool has_content(const char *path)
{
    struct stat file;

    return access(path, R_OK) == 0 && stat(path, &file) == 0 &&
           (file.st_size > 0 || S_ISFIFO(file.st_mode));
}

/* The variables of the curl command. A file that is missing leaves the system's certificates. */
static void trust_named(const struct library *curl, CURL *handle)
{
    const char *bundle = getenv("CURL_CA_BUNDLE"), *folder = getenv("SSL_CERT_DIR");
    const char *file = bundle != nullptr && has_content(bundle) ? bundle : getenv("SSL_CERT_FILE");

    if (file != nullptr && has_content(file))
        (void)curl->easy_setopt(handle, CURLOPT_CAINFO, file);
    if (folder != nullptr && folder[0] != 0)
        (void)curl->easy_setopt(handle, CURLOPT_CAPATH, folder);
}

/* As with etcdctl and kubectl, OpenSSL's two variables apply, and a trusted certificate need not be
 * a root. Any bytes count as an answer, so that the caller can tell a foreign server from a silent
 * one. */
static void set_peer(const struct library *curl, CURL *handle, const struct http_peer *peer)
{
    const char *file = getenv("SSL_CERT_FILE"), *folder = getenv("SSL_CERT_DIR");

    if (file != nullptr)
        (void)curl->easy_setopt(handle, CURLOPT_CAINFO, has_content(file) ? file : nullptr);
    if (folder != nullptr)
        (void)curl->easy_setopt(handle, CURLOPT_CAPATH, folder[0] != 0 ? folder : nullptr);
    (void)curl->easy_setopt(
        handle, CURLOPT_HTTP_VERSION,
        (long)(peer->is_http2 ? CURL_HTTP_VERSION_2_PRIOR_KNOWLEDGE : CURL_HTTP_VERSION_1_1));
    (void)curl->easy_setopt(handle, CURLOPT_HTTP09_ALLOWED, 1L);
    (void)curl->easy_setopt(handle, CURLOPT_CONNECTTIMEOUT, (long)peer->connect_s);
    (void)curl->easy_setopt(handle, CURLOPT_LOW_SPEED_LIMIT, 1L);
    (void)curl->easy_setopt(handle, CURLOPT_LOW_SPEED_TIME, (long)peer->silence_s);
    if (peer->certificate != nullptr) {
        (void)set_pem(curl, handle, CURLOPT_SSLCERT_BLOB, peer->certificate);
        (void)set_pem(curl, handle, CURLOPT_SSLKEY_BLOB, peer->key);
    }
}

static CURLcode perform_patiently(const struct library *curl, CURL *handle, uint32_t connect_s)
{
    const uint64_t end_ms = clock_mono_ms() + 1000 * (uint64_t)connect_s;
    CURLcode code = CURLE_OK;

    while ((code = curl->easy_perform(handle)) == CURLE_COULDNT_CONNECT && clock_mono_ms() < end_ms)
        (void)poll(nullptr, 0, RECONNECT_MS);
    return code;
}

static CURLcode perform(const struct library *curl, CURL *handle,
                        const struct fetch_request *request)
{
    const struct http_peer *peer = request->peer;
    char type[] = "Content-Type: application/json";
    struct curl_slist typed = {type, nullptr},
                      *headers = request->body != nullptr ? &typed : nullptr;
    struct curl_slist authorised = {nullptr, headers};

    if (request->bearer != nullptr)
        authorised.data = mem_printf("Authorization: Bearer %s", request->bearer);
    else if (peer != nullptr && peer->authorization != nullptr)
        authorised.data = mem_printf("Authorization: %s", peer->authorization);
    if (peer != nullptr)
        set_peer(curl, handle, peer);
    else
        trust_named(curl, handle);
    (void)curl->easy_setopt(handle, CURLOPT_URL, request->url);
    (void)curl->easy_setopt(handle, CURLOPT_HTTPHEADER,
                            authorised.data != nullptr ? &authorised : headers);
    (void)curl->easy_setopt(handle, CURLOPT_USERAGENT, "apm2");
    (void)curl->easy_setopt(handle, CURLOPT_NOSIGNAL, 1L);
    /* Otherwise libcurl waits for a silent name server even after the timeout. */
    (void)curl->easy_setopt(handle, CURLOPT_QUICK_EXIT, 1L);
    (void)curl->easy_setopt(handle, CURLOPT_TIMEOUT_MS, (long)request->timeout_ms);
    if (request->body != nullptr)
        (void)curl->easy_setopt(handle, CURLOPT_POSTFIELDS, request->body);
    if (peer != nullptr || is_loopback(authority_of(request->url)))
        (void)curl->easy_setopt(handle, CURLOPT_PROXY, "");
    CURLcode code =
        request->authority != nullptr ? trust_only(curl, handle, request->authority) : CURLE_OK;
    if (code == CURLE_OK)
        code = perform_patiently(curl, handle, peer != nullptr ? peer->connect_s : 0);
    free(authorised.data);
    return code;
}

enum apm_err http_fetch(const struct fetch_request *request, unsigned *ret_status,
                        struct buf *ret_body, struct error_detail *ret_detail)
{
    struct library functions, *curl = &functions;
    struct http_peer *peer = request->peer;
    char trouble[CURL_ERROR_SIZE] = "";
    struct buf body;
    long status = 0;

    if (peer == nullptr && !http_url_is_safe(request->url))
        return explain(ret_detail, APM_ERR_BAD_INPUT,
                       "the URL must begin with https://, and have no blank and no user's name");
    if (request->bearer != nullptr && !is_visible_ascii(request->bearer))
        return explain(ret_detail, APM_ERR_BAD_INPUT, "the token must be one word in ASCII");
    CURL *handle = nullptr;
    if (load_library(curl))
        handle = peer != nullptr && peer->handle != nullptr ? peer->handle : curl->easy_init();
    if (handle == nullptr)
        return explain(ret_detail, APM_ERR_CONFIG, LIBRARY " cannot be loaded; install libcurl4");
    buf_init(&body, request->bytes_max);
    (void)curl->easy_setopt(handle, CURLOPT_ERRORBUFFER, trouble);
    (void)curl->easy_setopt(handle, CURLOPT_WRITEFUNCTION, on_data);
    (void)curl->easy_setopt(handle, CURLOPT_WRITEDATA, &body);
    const CURLcode code = perform(curl, handle, request);
    (void)curl->easy_getinfo(handle, CURLINFO_RESPONSE_CODE, &status);
    if (peer != nullptr) {
        curl->easy_reset(handle); /* which keeps its connection */
        peer->handle = handle;
    } else {
        curl->easy_cleanup(handle);
    }
    if (code == CURLE_OK) {
        *ret_status = (unsigned)status;
        *ret_body = body;
        return APM_OK;
    }
    buf_release(&body);
    if (request->ret_is_untrusted != nullptr)
        *request->ret_is_untrusted =
            code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE;
    if (code == CURLE_WRITE_ERROR)
        return explain(ret_detail, APM_ERR_TOO_LARGE, "the answer has more than %zu bytes",
                       request->bytes_max);
    if (peer != nullptr && code == CURLE_COULDNT_CONNECT)
        return explain(ret_detail, APM_ERR_UNREACHABLE, "nothing accepts connections there");
    return explain(ret_detail,
                   peer != nullptr && status != 0 ? APM_ERR_CLOSED : APM_ERR_UNREACHABLE, "%.200s",
                   trouble[0] != 0 ? trouble : curl->easy_strerror(code));
}

void http_peer_close(struct http_peer *peer)
{
    struct library curl;

    if (peer->handle != nullptr && load_library(&curl))
        curl.easy_cleanup(peer->handle);
    peer->handle = nullptr;
}
