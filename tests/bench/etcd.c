/*
 * etcd - puts to etcd, at the pace of our own load generator.
 *
 * One event is a Put, more are one Txn of so many Puts. Any failure of a request counts as failed.
 * With --keys N it puts so many different keys, and ends.
 */
#include <getopt.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/bench/grpc.h"
#include "tests/bench/pace.h"

constexpr unsigned LINES = 16;
constexpr unsigned SINGLE_BYTES = 344; /* of one of our bundles with one event */
constexpr unsigned EVENT_BYTES = 130;  /* of a further event in it */
constexpr unsigned KEYS = 100000;
constexpr unsigned KEY_BYTES = 8;

struct load {
    struct pace pace;
    uint32_t events;
    uint32_t n_keys;      /* 0: KEYS, again and again */
    uint32_t value_bytes; /* of each Put in a Txn */
    uint32_t n_failed;
    uint32_t turn;
    struct grpc_line lines[LINES];
};

/* ---- what is sent ---- */

static size_t field_bytes(size_t size)
{
    return size + (size > 127 ? 3 : 2);
}

/* PutRequest {1: key, 2: value} */
static uint8_t *put_request(uint8_t *at, uint32_t serial, size_t value_bytes)
{
    char key[KEY_BYTES + 1];

    (void)snprintf(key, sizeof(key), "%08u", serial % 100000000u);
    at = grpc_put_field(at, 1, KEY_BYTES);
    memcpy(at, key, KEY_BYTES);
    at = grpc_put_field(at + KEY_BYTES, 2, value_bytes);
    memset(at, 'v', value_bytes);
    return at + value_bytes;
}

/* TxnRequest {2: RequestOp {2: PutRequest}, ...}: what it does if nothing is compared. */
static uint8_t *put_txn(uint8_t *at, uint32_t serial, uint32_t n, size_t value_bytes)
{
    size_t request_bytes = field_bytes(KEY_BYTES) + field_bytes(value_bytes);

    for (uint32_t i = 0; i < n; i++) {
        at = grpc_put_field(at, 2, field_bytes(request_bytes));
        at = grpc_put_field(at, 2, request_bytes);
        at = put_request(at, serial * n + i, value_bytes);
    }
    return at;
}

/* False: the line takes no more now. */
static bool submit(struct load *load, struct grpc_line *line, uint64_t started_us)
{
    static uint8_t message[2 * GRPC_FRAME_MAX];
    uint32_t serial =
        load->pace.n_sent % ((load->n_keys != 0 ? load->n_keys : KEYS) / load->events);
    bool is_single = load->events == 1;
    uint8_t *end = is_single ? put_request(message, serial, SINGLE_BYTES)
                             : put_txn(message, serial, load->events, load->value_bytes);

    if (!grpc_call(line, is_single ? "/etcdserverpb.KV/Put" : "/etcdserverpb.KV/Txn",
                   span_of(message, (size_t)(end - message)), started_us))
        return false;
    load->pace.n_sent++;
    return true;
}

static void submit_due(struct load *load, uint64_t now_us)
{
    uint64_t started_us = 0;

    for (uint32_t n_full = 0; n_full < LINES && pace_is_due(&load->pace, now_us, &started_us);)
        n_full = submit(load, &load->lines[load->turn++ % LINES], started_us) ? 0 : n_full + 1;
}

/* ---- what comes back ---- */

static void finish(void *context, const struct grpc_stream *stream)
{
    struct load *load = context;

    load->pace.n_done++;
    if (stream->has_body)
        pace_take(&load->pace, stream->tag, bench_now_us());
    else
        load->n_failed++;
}

static void run(struct load *load)
{
    struct pollfd polls[LINES];
    uint64_t now_us;

    for (uint32_t i = 0; i < LINES; i++)
        polls[i] = (struct pollfd){.fd = load->lines[i].fd, .events = POLLIN};
    pace_begin(&load->pace);
    while (now_us = bench_now_us(),
           !pace_is_over(&load->pace, now_us) &&
               (load->n_keys == 0 || load->pace.n_done * load->events < load->n_keys)) {
        submit_due(load, now_us);
        (void)poll(polls, LINES, pace_wait_ms(&load->pace, now_us));
        for (uint32_t i = 0; i < LINES; i++)
            if (polls[i].revents != 0)
                grpc_receive(&load->lines[i], finish, load);
    }
}

/* ---- before and after ---- */

[[noreturn]] static void usage(void)
{
    (void)fprintf(stderr, "usage: etcd (--rate N | --window N) [--seconds S] [--events N] "
                          "[--keys N] [--value-bytes N] ADDRESS...\n");
    exit(2);
}

static void read_options(struct load *load, int argc, char **argv)
{
    static const struct option names[] = {
        {"rate", required_argument, nullptr, 'r'},
        {"window", required_argument, nullptr, 'w'},
        {"seconds", required_argument, nullptr, 's'},
        {"events", required_argument, nullptr, 'e'},
        {"keys", required_argument, nullptr, 'k'},
        {"value-bytes", required_argument, nullptr, 'v'},
        {nullptr, 0, nullptr, 0},
    };
    int option;

    while ((option = getopt_long(argc, argv, "", names, nullptr)) != -1) {
        uint32_t value = optarg != nullptr ? (uint32_t)strtoul(optarg, nullptr, 10) : 0;
        if (option == 'r')
            load->pace.rate = value;
        else if (option == 'w')
            load->pace.window = value;
        else if (option == 's')
            load->pace.seconds = value;
        else if (option == 'e')
            load->events = value;
        else if (option == 'k' && value >= 100)
            load->n_keys = value;
        else if (option == 'v' && value <= EVENT_BYTES)
            load->value_bytes = value;
        else
            usage();
    }
    if (optind == argc || (load->pace.rate == 0) == (load->pace.window == 0) ||
        load->pace.seconds < 2 || load->events == 0 || load->events > 100)
        usage();
}

int main(int argc, char **argv)
{
    static struct load load = {
        .pace = {.seconds = 10, .warmup_ms = 1000}, .events = 1, .value_bytes = EVENT_BYTES};
    struct pace *pace = &load.pace;

    read_options(&load, argc, argv);
    for (uint32_t i = 0; i < LINES; i++)
        grpc_connect(&load.lines[i], argv[optind + (int)i % (argc - optind)]);
    run(&load);
    pace_report(pace, load.n_failed + pace->n_sent - pace->n_done);
    return pace->took.n > 0 ? 0 : 1;
}
