/*
 * spread: how long until what was put on one node is on all others.
 *
 *   spread N RUN_DIR RUN_DIR...
 *
 * Puts N observations on the first node, one after the other, and reads on the others until each
 * has it. Prints percentiles of the time since the put was sent.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include <sodium.h>
#include <zmq.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/service/observation_client.h"
#include "common/pure/base/limits.h"
#include "common/pure/base/must.h"
#include "tests/bench/sample.h"

#define KIND "Spread"
constexpr unsigned PATIENCE_US = 10000000;

/* One node; the first is written to, and never reads. */
struct watcher {
    struct observation_client *client;
    uint64_t cursor;
    bool is_asking;
    uint64_t n_seen;
};

static void on_put(void *, uint64_t, enum apm_err err, const struct hash *, uint64_t)
{
    MUST(err == APM_OK);
}

static void on_record(void *context, uint64_t, const struct observation_record *)
{
    ((struct watcher *)context)->n_seen++;
}

static void on_page(void *context, uint64_t, enum apm_err err, uint64_t next, bool)
{
    struct watcher *watcher = context;

    watcher->is_asking = false;
    if (err == APM_OK)
        watcher->cursor = next;
}

/* False: not connected yet. */
static bool put(struct observation_client *client, uint64_t number)
{
    uint8_t payload[16];
    struct writer writer = writer_of(payload, sizeof(payload));

    writer_u64(&writer, number);
    const struct observation observation = {
        .space = log_text("kernel"),
        .kind = log_text(KIND),
        .payload = span_of(payload, writer.size),
    };
    return observation_client_put(client, &observation) != 0;
}

static bool have_all(struct watcher *watchers, uint32_t n, uint64_t number)
{
    const struct observation_filter filter = {.kind = log_text(KIND)};
    bool have = true;

    for (uint32_t i = 1; i < n; i++) {
        struct watcher *watcher = &watchers[i];
        if (watcher->n_seen < number && !watcher->is_asking)
            watcher->is_asking =
                observation_client_list(watcher->client, &filter, watcher->cursor, 0) != 0;
        have &= watcher->n_seen >= number;
    }
    return have;
}

int main(int argc, char **argv)
{
    struct watcher watchers[VALIDATORS_MAX] = {{.client = nullptr}};
    uint32_t n = argc > 2 ? (uint32_t)argc - 2 : 0;
    struct sample sample = {.n = 0};

    if (n < 2 || n > VALIDATORS_MAX || sodium_init() < 0) {
        (void)fputs("usage: spread N RUN_DIR RUN_DIR...\n", stderr);
        return 64;
    }
    void *zmq = zmq_ctx_new();
    loop_block_signals();
    struct loop *loop = loop_new();
    for (uint32_t i = 0; i < n; i++) {
        const struct observation_client_events events = {&watchers[i], on_put, on_record, on_page};
        watchers[i].client = observation_client_new(zmq, loop, argv[i + 2], &events);
    }
    uint64_t n_puts = strtoull(argv[1], nullptr, 10);
    for (uint64_t number = 1; number <= n_puts; number++) {
        uint64_t began_us = bench_now_us();
        for (; !put(watchers[0].client, number); began_us = bench_now_us())
            loop_turn(loop, 1);
        while (!have_all(watchers, n, number)) {
            MUST(bench_now_us() < began_us + PATIENCE_US);
            loop_turn(loop, 1);
        }
        sample_add(&sample, bench_now_us() - began_us);
    }
    (void)printf("on all %" PRIu32 " nodes after %.1f ms (p50), %.1f ms (p99)\n", n,
                 (double)sample_percentile_us(&sample, 50) / 1e3,
                 (double)sample_percentile_us(&sample, 99) / 1e3);
    sample_release(&sample);
    for (uint32_t i = 0; i < n; i++)
        observation_client_destroy(&watchers[i].client);
    loop_destroy(&loop);
    (void)zmq_ctx_term(zmq);
    return 0;
}
