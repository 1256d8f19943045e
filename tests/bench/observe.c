/*
 * observe: puts N observations on one node, as fast as it takes them.
 *
 *   observe RUN_DIR N [KIND]
 *
 * Prints the seconds until the last of them was durable.
 */
#include <stdio.h>
#include <stdlib.h>

#include <sodium.h>
#include <zmq.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/service/observation_client.h"
#include "common/pure/base/must.h"

constexpr unsigned OBJECTS = 5000;

struct putting {
    struct observation_client *client;
    const char *kind;
    uint64_t n, n_sent, n_done, n_refused;
};

static void on_put(void *context, uint64_t, enum apm_err err, const struct hash *, uint64_t)
{
    struct putting *putting = context;

    putting->n_done++;
    putting->n_refused += err != APM_OK;
}

/* As many as may be under way. */
static void put_more(struct putting *putting)
{
    while (putting->n_sent < putting->n) {
        uint8_t payload[32];
        char key[32];
        struct writer writer = writer_of(payload, sizeof(payload));
        writer_u64(&writer, putting->n_sent);
        (void)snprintf(key, sizeof(key), "object-%llu",
                       (unsigned long long)putting->n_sent % OBJECTS);
        const struct observation observation = {
            .space = log_text("kernel"),
            .kind = log_text(putting->kind),
            .key = log_text(key),
            .payload = span_of(payload, writer.size),
        };
        if (observation_client_put(putting->client, &observation) == 0)
            return;
        putting->n_sent++;
    }
}

int main(int argc, char **argv)
{
    struct putting putting = {.kind = argc > 3 ? argv[3] : "Note"};
    const struct observation_client_events events = {.context = &putting, .put = on_put};

    if (argc < 3 || sodium_init() < 0) {
        (void)fputs("usage: observe RUN_DIR N [KIND]\n", stderr);
        return 64;
    }
    void *zmq = zmq_ctx_new();
    loop_block_signals();
    struct loop *loop = loop_new();
    putting.n = strtoull(argv[2], nullptr, 10);
    putting.client = observation_client_new(zmq, loop, argv[1], &events);
    uint64_t began_ms = clock_mono_ms();
    while (putting.n_done < putting.n) {
        put_more(&putting);
        loop_turn(loop, 10);
    }
    double took_s = (double)(clock_mono_ms() - began_ms) / 1e3;
    (void)printf("%llu observations in %.2f s, %llu refused\n", (unsigned long long)putting.n,
                 took_s, (unsigned long long)putting.n_refused);
    observation_client_destroy(&putting.client);
    loop_destroy(&loop);
    (void)zmq_ctx_term(zmq);
    return putting.n_refused == 0 ? 0 : 1;
}
