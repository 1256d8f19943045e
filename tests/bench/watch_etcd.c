/* etcd for watch.c. A write is a put, and each watch is a gRPC stream of its process's connection.
 */
#include <stdio.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "tests/bench/grpc.h"
#include "tests/bench/sample.h"
#include "tests/bench/watch.h"

constexpr unsigned WINDOW = 500;

struct producer {
    struct grpc_line line;
    uint32_t n_open;
};

/* Field 1 of a PutRequest and of a WatchCreateRequest. Returns its end. */
static uint8_t *put_key(uint8_t *at, uint32_t resource)
{
    char name[32];
    size_t size = (size_t)snprintf(name, sizeof(name), WATCH_NAME, resource);

    return mempcpy(grpc_put_field(at, 1, size), name, size);
}

static void on_watch_end(void *, const struct grpc_stream *)
{
    MUST(false); /* etcd has ended a watch */
}

/* WatchRequest {1: WatchCreateRequest}. Each answer is one frame: "created", and then changes. */
static void watch_all(char **where, uint32_t first, uint32_t step)
{
    struct grpc_line *line = mem_new(1, sizeof(*line));

    grpc_connect(line, where[0]);
    for (uint32_t i = 0; i < WATCHES_EACH; i++) {
        uint8_t key[40], message[48];
        size_t size = (size_t)(put_key(key, first + i * step) - key);
        uint8_t *end = mempcpy(grpc_put_field(message, 1, size), key, size);
        MUST(grpc_call(line, "/etcdserverpb.Watch/Watch", span_of(message, (size_t)(end - message)),
                       0));
    }
    for (;;) {
        line->n_data_frames = 0;
        grpc_receive(line, on_watch_end, nullptr);
        if (line->n_data_frames > 0)
            watch_count(line->n_data_frames);
    }
}

static void *connect_producer(char **where)
{
    struct producer *producer = mem_new(1, sizeof(*producer));

    grpc_connect(&producer->line, where[0]);
    return producer;
}

static void on_put_end(void *context, const struct grpc_stream *stream)
{
    MUST(stream->has_body);
    ((struct producer *)context)->n_open--;
}

static void await_open(struct producer *producer, uint32_t max)
{
    while (producer->n_open > max)
        grpc_receive(&producer->line, on_put_end, producer);
}

static void begin_write(struct producer *producer, uint32_t resource)
{
    uint8_t message[48];
    uint8_t *end = mempcpy(grpc_put_field(put_key(message, resource), 2, 5), "bench", 5);

    producer->n_open++;
    while (!grpc_call(&producer->line, "/etcdserverpb.KV/Put",
                      span_of(message, (size_t)(end - message)), 0))
        grpc_receive(&producer->line, on_put_end, producer);
}

static void write_one(void *connection, uint32_t resource)
{
    begin_write(connection, resource);
    await_open(connection, 0);
}

static double flood(void *connection, uint64_t duration_us)
{
    uint64_t began_us = bench_now_us();
    uint32_t n = 0;

    for (; bench_now_us() < began_us + duration_us; n++) {
        await_open(connection, WINDOW - 1);
        begin_write(connection, n % WATCH_RESOURCES);
    }
    await_open(connection, 0);
    return n * 1e6 / (double)(bench_now_us() - began_us);
}

const struct watched_system watch_etcd = {watch_all, connect_producer, write_one, flood};
