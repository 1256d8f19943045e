/*
 * admission_rig - a gateway without sockets, whose issuer keeps its keys in a file.
 */
#ifndef APM2_TESTS_ADMISSION_RIG_H
#define APM2_TESTS_ADMISSION_RIG_H

#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "services/gateway/oidc/issuer.h"
#include "services/gateway/server/admission.h"
#include "services/gateway/server/caller_lookup.h"
#include "services/gateway/server/exchange_life.h"
#include "services/gateway/server/token_check.h"
#include "tests/support/test_clock.h"
#include "tests/support/token_maker.h"
#include "tests/support/unit.h"

#define HOUR_MS 3600000u
#define WAITS "(it waits)"

static struct server server;
static struct service_env env;
static struct listener listener;
static struct connection connection;
static struct api api;
static struct route route;
static struct exchange *exchange;
static json_t *headers;
static char folder[] = "/tmp/admission-XXXXXX", keys_path[64], answer[1024];
static int log_fd, n_turns;
static EVP_PKEY *issuer_pair;

/* ---- the transport ---- */

static inline const char *header_of(const struct exchange *asking, const char *name)
{
    (void)asking;
    return json_string_value(json_object_get(headers, name));
}

static inline void ignore(struct exchange *asking)
{
    (void)asking;
}

static inline void count_turn(struct exchange *asking)
{
    (void)asking;
    n_turns++;
}

static inline void count_retry(void *state)
{
    (void)state;
    n_turns += 100;
}

static inline void note_refusal(struct exchange *asking, const struct exchange_refusal *refusal)
{
    (void)snprintf(answer, sizeof(answer), "%u%s%s %s", refusal->status,
                   refusal->kind == REFUSAL_NO_CREDENTIALS ? " none" : "",
                   refusal->kind == REFUSAL_LARGE_TOKEN ? " large" : "", refusal->message);
    exchange_finish(asking);
}

static const struct transport transport = {
    .header = header_of, .on_caller = ignore, .on_turn = count_turn};

static inline void end_request(void)
{
    if (exchange != nullptr)
        exchange_free(exchange);
    exchange = nullptr;
}

/* Takes the reference of the headers. */
static inline void begin_request(json_t *given)
{
    end_request();
    json_decref(headers);
    headers = given;
    exchange = exchange_new(&connection, &transport);
    exchange->api = &api;
    exchange->route = &route;
    answer[0] = 0;
    n_turns = 0;
    ck_assert(ftruncate(log_fd, 0) == 0 && lseek(log_fd, 0, SEEK_SET) == 0);
}

/* The caller's name, or the status and the message. */
static inline const char *admit(void)
{
    const bool is_admitted = admission_check_caller(exchange);

    ck_assert(is_admitted == (answer[0] == 0 && !exchange->awaits_keys));
    if (!is_admitted)
        return exchange->awaits_keys ? WAITS : answer;
    return exchange->caller != nullptr ? exchange->caller->file.name : "(nobody)";
}

static inline const char *ask(const char *authorization)
{
    begin_request(json_pack("{s:s*}", "Authorization", authorization));
    return admit();
}

static inline bool is_logged(const char *words)
{
    static char text[8192];
    const ssize_t size = pread(log_fd, text, sizeof(text) - 1, 0);

    text[size > 0 ? size : 0] = 0;
    return strstr(text, words) != nullptr;
}

#define IS(call, name) ck_assert_str_eq(call, name)
#define REFUSED(call, words)                                                                       \
    ck_assert_msg((const char *)(call) == &answer[0] && strstr(answer, words) != nullptr, "%s",    \
                  answer)

static inline void fire_next_timer(void)
{
    struct heap_timer *alarm = timer_heap_take(&server.agenda, UINT64_MAX - 1);

    ck_assert_ptr_nonnull(alarm);
    struct timer *timer = OWNER_OF(alarm, struct timer, alarm);
    timer->fire(timer->state);
}

/* ---- callers and the issuer ---- */

/* Takes the reference of the credential's members. */
static inline struct caller *add_caller(const char *name, json_t *members)
{
    struct caller *caller = server.callers.list[server.callers.n++] = mem_new(1, sizeof(*caller));
    json_t *json = json_pack("{s:s, s:s, s:s, s:s}", "namespace", "kernel", "prefix", "p/",
                             "capability", "c", "rights", "lease/*");
    char *path = caller_path(folder, name, CALLER_IN_FORCE);
    struct error_detail detail = {""};

    ck_assert(json_object_update_new(json, members) == 0 && json_dump_file(json, path, 0) == 0);
    ck_assert_msg(caller_file_read(path, name, &caller->file, &detail) == APM_OK, "%s",
                  detail.text);
    caller->server = &server;
    caller->is_usable = true;
    caller->session = (struct apm2_session *)caller; /* nothing is sent */
    (void)unlink(path);
    free(path);
    json_decref(json);
    return caller;
}

static inline struct caller *add_with_token(const char *name, const char *token)
{
    const struct hash hash = caller_token_hash(span_of_text(token));

    return add_caller(name, json_pack("{s:o}", "token_hash", json_of_hex(hash.b, sizeof(hash.b))));
}

static inline void await_fetches(void)
{
    for (bool is_busy = true; is_busy; (void)poll(nullptr, 0, 1)) {
        tokens_turn(&server);
        is_busy = false;
        for (uint32_t i = 0; i < server.tokens.n_issuers; i++)
            is_busy |= server.tokens.issuers[i]->call != nullptr;
    }
}

static inline struct caller *add_with_rule(const char *name, const char *issuer, const char *claim)
{
    struct caller *caller =
        add_caller(name, json_pack("{s:{s:s, s:s, s:s, s:[s]}}", "oidc", "issuer", issuer,
                                   "audience", "gw", "jwks", keys_path, "claims", claim));

    tokens_follow_callers(&server);
    await_fetches();
    return caller;
}

static int key_number;

static inline void change_issuers_key(bool is_published)
{
    char id[16];
    json_t *key = nullptr;

    (void)snprintf(id, sizeof(id), "%d", ++key_number);
    EVP_PKEY_free(issuer_pair);
    issuer_pair = made_key("Ed25519", id, &key);
    json_t *set = json_pack("{s:[o]}", "keys", key);
    ck_assert(!is_published || json_dump_file(set, keys_path, 0) == 0);
    json_decref(set);
}

static inline const char *token_of(const char *issuer, const char *audience, const char *subject)
{
    char header[64], claims[256];

    (void)snprintf(header, sizeof(header), "{\"alg\":\"EdDSA\",\"kid\":\"%d\"}", key_number);
    (void)snprintf(claims, sizeof(claims),
                   "{\"iss\":\"%s\",\"aud\":\"%s\",\"sub\":\"%s\",\"exp\":9000000000}", issuer,
                   audience, subject);
    return made_token(issuer_pair, "EdDSA", header, claims);
}

static inline const char *basic(const char *plain)
{
    static char text[24000] = "Basic ";

    (void)sodium_bin2base64(text + 6, sizeof(text) - 6, (const uint8_t *)plain, strlen(plain),
                            sodium_base64_VARIANT_ORIGINAL);
    return text;
}

static inline void set_up(void)
{
    static char genesis[64];

    test_clock_stop();
    ck_assert_ptr_nonnull(mkdtemp(folder));
    (void)snprintf(keys_path, sizeof(keys_path), "%s/keys", folder);
    (void)snprintf(genesis, sizeof(genesis), "%s/genesis.json", folder);
    log_fd = memfd_create("log", MFD_CLOEXEC);
    log_set_fd(log_fd);
    env.metrics = metrics_new(&(struct metric_owner){CONF_SET_GATEWAY, "n1", "gateway"});
    env.run_dir = folder;
    server.env = &env;
    server.genesis = genesis;
    server.callers.dir = folder;
    server.limits.n_watches = 1;
    api.refuse = note_refusal;
    connection = (struct connection){.server = &server, .listener = &listener, .fd = -1};
    connection.peer.any.sa_family = AF_INET;
    change_issuers_key(true);
}

static inline void tear_down(void)
{
    end_request();
    ck_assert_uint_eq(server.tokens.n_waiting, 0);
    await_fetches();
    DIR *dir = opendir(folder);
    for (const struct dirent *entry; (entry = readdir(dir)) != nullptr;)
        (void)unlinkat(dirfd(dir), entry->d_name, 0);
    (void)closedir(dir);
    (void)rmdir(folder);
}

#endif
