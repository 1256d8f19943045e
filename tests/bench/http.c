/*
 * http - measures etcd's JSON API, at a gateway or at etcd.
 *
 *   http lone HOST [GENESIS KEY NODE]   one call at a time, in turn with libapm2's
 *   http busy HOST SECONDS              puts with 256 under way; the first second warms up
 *   http watches HOST PID               the server's memory with 1,000 watches
 *
 * Each prints one line of JSON.
 */
#include <poll.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>

#include "common/platform/os/file.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "services/libapm2/apm2_objects.h"
#include "tests/bench/http_client.h"
#include "tests/bench/sample.h"

constexpr unsigned UNDER_WAY = 256;
constexpr unsigned WATCHES = 1000;
constexpr unsigned WATCHES_AT_ONCE = 25;
constexpr unsigned LONE_US = 3000000;
constexpr unsigned VALUE_BYTES = 96;
constexpr unsigned WARM_UP_US = 1000000;

static const uint8_t value[VALUE_BYTES] = {1};

enum request { REQUEST_PUT, REQUEST_GET, REQUEST_WATCH };

static void post(struct http_client *client, enum request request, unsigned i)
{
    char name[32], key[64], encoded[2 * VALUE_BYTES], body[512];

    (void)snprintf(name, sizeof(name), "bench/%u", i);
    (void)sodium_bin2base64(key, sizeof(key), (const uint8_t *)name, strlen(name),
                            sodium_base64_VARIANT_ORIGINAL);
    (void)sodium_bin2base64(encoded, sizeof(encoded), value, sizeof(value),
                            sodium_base64_VARIANT_ORIGINAL);
    if (request == REQUEST_PUT)
        (void)snprintf(body, sizeof(body), "{\"key\":\"%s\",\"value\":\"%s\"}", key, encoded);
    else if (request == REQUEST_GET)
        (void)snprintf(body, sizeof(body), "{\"key\":\"%s\"}", key);
    else
        (void)snprintf(body, sizeof(body), "{\"create_request\":{\"key\":\"%s\"}}", key);
    http_client_post(client, (const char *[]){"/v3/kv/put", "/v3/kv/range", "/v3/watch"}[request],
                     body);
}

static void await_answer(struct http_client *client)
{
    while (!http_client_read(client))
        continue;
}

static double median_ms(struct sample *sample)
{
    return (double)sample_percentile_us(sample, 50) / 1000;
}

/* ---- one at a time ---- */

static void check(bool holds, const struct apm2_error_detail *why)
{
    if (holds)
        return;
    (void)fprintf(stderr, "http: %s: %s\n", why->error, why->text);
    exit(1);
}

/* etcd's range tells the revision, so the same call in libapm2 is a list of one name. */
static void call_library(struct apm2_session *session, enum request request)
{
    const struct apm2_change put = {.name = "direct", .value = value, .value_size = sizeof(value)};
    struct apm2_error_detail why;
    const struct apm2_selection get = {.size = sizeof(get), .name = put.name};
    struct apm2_objects *objects = nullptr;

    check(request == REQUEST_PUT ? apm2_object_put(session, &put, APM2_ANY_REVISION, nullptr, &why)
                                 : apm2_objects_list(session, &get, &objects, &why),
          &why);
    apm2_objects_free(&objects);
}

/* Prints members of a JSON object. */
static void lone(const char *host, struct apm2_session *session, enum request request)
{
    const char *name = request == REQUEST_PUT ? "put" : "get";
    struct sample over_http = {0}, direct = {0};
    struct http_client client;

    http_client_open(&client, host);
    for (uint64_t until_us = bench_now_us() + LONE_US; bench_now_us() < until_us;) {
        uint64_t began_us = bench_now_us();
        post(&client, request, 0);
        await_answer(&client);
        uint64_t between_us = bench_now_us();
        sample_add(&over_http, between_us - began_us);
        if (session != nullptr)
            call_library(session, request);
        sample_add(&direct, bench_now_us() - between_us);
    }
    (void)printf("\"%s_ms\": %.3f", name, median_ms(&over_http));
    if (session != nullptr)
        (void)printf(", \"%s_direct_ms\": %.3f, \"%s_added_ms\": %.3f", name, median_ms(&direct),
                     name, median_ms(&over_http) - median_ms(&direct));
    sample_release(&over_http);
    sample_release(&direct);
}

static struct apm2_session *open_session(char **words)
{
    struct apm2_session *session = nullptr;
    struct apm2_error_detail why;

    check(apm2_session_open(words[0], words[1], &session, &why), &why);
    apm2_session_prefer(session, (uint32_t)strtoul(words[2], nullptr, 10));
    apm2_session_set_reads(session, APM2_READS_CONFIRMED);
    return session;
}

/* ---- many at a time ---- */

static void busy(const char *host, uint64_t length_us)
{
    struct http_client *clients = mem_new(UNDER_WAY, sizeof(*clients));
    struct pollfd sockets[UNDER_WAY];
    uint64_t sent_us[UNDER_WAY];
    struct sample times = {0};

    for (unsigned i = 0; i < UNDER_WAY; i++) {
        http_client_open(&clients[i], host);
        sockets[i] = (struct pollfd){.fd = clients[i].fd, .events = POLLIN};
        sent_us[i] = bench_now_us();
        post(&clients[i], REQUEST_PUT, i);
    }
    uint64_t from_us = bench_now_us() + WARM_UP_US;
    while (bench_now_us() < from_us - WARM_UP_US + length_us) {
        MUST(poll(sockets, UNDER_WAY, 30000) > 0);
        for (unsigned i = 0; i < UNDER_WAY; i++) {
            if (sockets[i].revents == 0 || !http_client_read(&clients[i]))
                continue;
            uint64_t now_us = bench_now_us();
            if (now_us >= from_us)
                sample_add(&times, now_us - sent_us[i]);
            sent_us[i] = now_us;
            post(&clients[i], REQUEST_PUT, i);
        }
    }
    (void)printf("{\"per_s\": %.0f, \"p50_ms\": %.1f}\n",
                 (double)times.n * 1e6 / (double)(bench_now_us() - from_us), median_ms(&times));
    sample_release(&times);
    free(clients);
}

static double peak_mb(const char *pid)
{
    char *path = mem_printf("/proc/%s/status", pid);
    struct buf status;

    MUST(file_read(path, 1u << 16, &status) == APM_OK);
    const char *line = strstr(buf_str(&status), "VmHWM:");
    MUST(line != nullptr);
    double mb = strtod(line + strlen("VmHWM:"), nullptr) * 1024 / 1e6;
    buf_release(&status);
    free(path);
    return mb;
}

static void open_together(struct http_client *clients, const char *host)
{
    for (unsigned i = 0; i < WATCHES_AT_ONCE; i++)
        http_client_open(&clients[i], host);
}

/* For WATCHES_AT_ONCE clients, whose keys begin at `first`. */
static void call_together(struct http_client *clients, enum request request, unsigned first)
{
    for (unsigned i = 0; i < WATCHES_AT_ONCE; i++)
        post(&clients[i], request, first + i);
    for (unsigned i = 0; i < WATCHES_AT_ONCE; i++) {
        if (request == REQUEST_WATCH)
            http_client_await(&clients[i], "\"created\"");
        else
            await_answer(&clients[i]);
    }
}

/* Each connection has had a request before, as in a client's pool, and each watch gets an event. */
static void watches(const char *host, const char *pid)
{
    struct http_client *clients = mem_new(WATCHES + WATCHES_AT_ONCE, sizeof(*clients));
    double before_mb = peak_mb(pid);

    for (unsigned i = 0; i < WATCHES; i += WATCHES_AT_ONCE) {
        open_together(clients + i, host);
        call_together(clients + i, REQUEST_GET, i);
        call_together(clients + i, REQUEST_WATCH, i);
    }
    open_together(clients + WATCHES, host);
    for (unsigned i = 0; i < WATCHES; i += WATCHES_AT_ONCE)
        call_together(clients + WATCHES, REQUEST_PUT, i);
    for (unsigned i = 0; i < WATCHES; i++)
        http_client_await(&clients[i], "\"events\"");
    (void)printf("{\"peak_mb\": %.1f, \"before_mb\": %.1f}\n", peak_mb(pid), before_mb);
    free(clients);
}

int main(int argc, char **argv)
{
    struct rlimit files;

    MUST(argc >= 3 && sodium_init() >= 0 && getrlimit(RLIMIT_NOFILE, &files) == 0);
    files.rlim_cur = files.rlim_max;
    (void)setrlimit(RLIMIT_NOFILE, &files);
    if (strcmp(argv[1], "watches") == 0 && argc == 4) {
        watches(argv[2], argv[3]);
    } else if (strcmp(argv[1], "busy") == 0 && argc == 4) {
        busy(argv[2], strtoull(argv[3], nullptr, 10) * 1000000);
    } else {
        MUST(strcmp(argv[1], "lone") == 0);
        struct apm2_session *session = argc == 6 ? open_session(argv + 3) : nullptr;
        (void)printf("{");
        lone(argv[2], session, REQUEST_PUT);
        (void)printf(", ");
        lone(argv[2], session, REQUEST_GET);
        (void)printf("}\n");
        apm2_session_close(&session);
    }
    return 0;
}
