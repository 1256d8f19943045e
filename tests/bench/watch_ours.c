/* Our cluster for watch.c. A write is one bundle that takes a lease and releases it. */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/platform/os/mem.h"
#include "services/libapm2/apm2_command.h"
#include "tests/bench/sample.h"
#include "tests/bench/watch.h"

constexpr unsigned WINDOW = 500;

struct producer {
    struct apm2_session *session;
    struct apm2_event *events[WATCH_RESOURCES][2];
};

static struct apm2_error_detail why;

static void need(bool is_good)
{
    if (is_good)
        return;
    (void)fprintf(stderr, "watch: %s: %s\n", why.error, why.text);
    exit(1);
}

static struct apm2_call *await_call(struct apm2_session *session)
{
    struct pollfd item = {.fd = apm2_session_fd(session), .events = POLLIN};
    struct apm2_call *call;

    while ((call = apm2_session_next(session)) == nullptr)
        (void)poll(&item, 1, -1);
    need(apm2_call_result(call, &why));
    return call;
}

static void read_and_wait(struct apm2_watch *watch)
{
    const struct apm2_item *item = nullptr;
    struct apm2_call *call = nullptr;

    do {
        need(apm2_watch_next(watch, 0, &item, &why));
        if (item != nullptr && item->kind != APM2_ITEM_RELEASED)
            watch_count(1);
    } while (item != nullptr);
    need(apm2_call_watch(watch, &call, &why));
    apm2_call_set_context(call, watch);
}

static void watch_all(char **where, uint32_t first, uint32_t step)
{
    struct apm2_session *session = nullptr;
    char name[32];

    need(apm2_session_open(where[0], where[1], &session, &why));
    for (uint32_t i = 0; i < WATCHES_EACH; i++) {
        const struct apm2_watch_options options = {.size = sizeof(options), .resource = name};
        struct apm2_watch *watch = nullptr;
        (void)snprintf(name, sizeof(name), WATCH_NAME, first + i * step);
        need(apm2_watch_leases(session, &options, &watch, &why));
        read_and_wait(watch);
    }
    for (;;) {
        struct apm2_call *call = await_call(session);
        read_and_wait(apm2_call_context(call));
        apm2_call_close(&call);
    }
}

static void *connect_producer(char **where)
{
    static const char *const kinds[][2] = {
        {"LeaseIssued", ",\"holder\":\"bench\",\"ttl_ms\":60000"}, {"LeaseReleased", ""}};
    struct producer *producer = mem_new(1, sizeof(*producer));
    struct apm2_cluster *cluster = nullptr;
    char json[200];

    need(apm2_cluster_open(where[0], &cluster, &why));
    for (uint32_t i = 0; i < 2 * WATCH_RESOURCES; i++) {
        (void)snprintf(json, sizeof(json),
                       "{\"type\":\"%s\",\"payload\":{\"resource\":\"" WATCH_NAME "\"%s}}",
                       kinds[i % 2][0], i / 2, kinds[i % 2][1]);
        need(apm2_event_new(cluster, json, strlen(json), &producer->events[i / 2][i % 2], &why));
    }
    apm2_cluster_close(&cluster);
    need(apm2_session_open(where[0], where[1], &producer->session, &why));
    return producer;
}

static void begin_write(struct producer *producer, uint32_t resource)
{
    const struct apm2_event *const events[] = {producer->events[resource][0],
                                               producer->events[resource][1]};
    struct apm2_call *call = nullptr;

    need(apm2_call_submit(producer->session,
                          &(struct apm2_submission){events, 2, apm2_nonce(), false}, &call, &why));
}

static void end_write(struct producer *producer)
{
    struct apm2_call *call = await_call(producer->session);

    (void)snprintf(why.text, sizeof(why.text), "a write was rejected");
    need(apm2_call_codes(call)[0] == 0 && apm2_call_codes(call)[1] == 0);
    apm2_call_close(&call);
}

static void write_one(void *connection, uint32_t resource)
{
    begin_write(connection, resource);
    end_write(connection);
}

static double flood(void *connection, uint64_t duration_us)
{
    uint64_t began_us = bench_now_us();
    uint32_t n = 0;

    for (; n < WINDOW || bench_now_us() < began_us + duration_us; n++) {
        if (n >= WINDOW)
            end_write(connection);
        begin_write(connection, n % WATCH_RESOURCES);
    }
    for (uint32_t i = 0; i < WINDOW; i++)
        end_write(connection);
    return n * 1e6 / (double)(bench_now_us() - began_us);
}

const struct watched_system watch_ours = {watch_all, connect_producer, write_one, flood};
