/*
 * etcd_read - the time of etcd's linearizable read of one key, paced as the reads in leases.c.
 *
 *   etcd_read ADDRESS
 */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "tests/bench/grpc.h"
#include "tests/bench/sample.h"

constexpr unsigned READS = 1000;
constexpr unsigned READ_PAUSE_US = 2000;

static void on_end(void *is_done, const struct grpc_stream *stream)
{
    if (!stream->has_body) {
        (void)fprintf(stderr, "etcd_read: a call failed\n");
        exit(1);
    }
    *(bool *)is_done = true;
}

/* PutRequest and RangeRequest both begin with {1: key}. */
static uint64_t call_us(struct grpc_line *line, const char *path)
{
    static const char key[] = "bench/read";
    uint8_t message[32];
    uint8_t *end = mempcpy(grpc_put_field(message, 1, strlen(key)), key, strlen(key));
    uint64_t began_us = bench_now_us();
    bool is_done = false;

    while (!grpc_call(line, path, span_of(message, (size_t)(end - message)), 0))
        grpc_receive(line, on_end, &is_done);
    while (!is_done)
        grpc_receive(line, on_end, &is_done);
    return bench_now_us() - began_us;
}

int main(int argc, char **argv)
{
    static struct grpc_line line;
    struct sample reads = {0};

    if (argc != 2) {
        (void)fprintf(stderr, "usage: etcd_read ADDRESS\n");
        return 64;
    }
    grpc_connect(&line, argv[1]);
    (void)call_us(&line, "/etcdserverpb.KV/Put");
    for (uint32_t i = 0; i < READS; i++) {
        (void)usleep(READ_PAUSE_US);
        sample_add(&reads, call_us(&line, "/etcdserverpb.KV/Range"));
    }
    (void)printf("etcd: linearizable read %.2f ms\n",
                 (double)sample_percentile_us(&reads, 50) / 1e3);
    sample_release(&reads);
    return 0;
}
