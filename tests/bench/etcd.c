/*
 * etcd - puts to etcd, at the pace of our own load generator.
 *
 * Speaks gRPC itself: HTTP/2 (RFC 9113) with one fixed block of headers for each request, and
 * answers of which only their end and whether they have a body matter. One event is a Put, more
 * are one Txn of so many Puts. Any failure of a request counts as failed.
 */
#include <arpa/inet.h>
#include <getopt.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/pure/base/must.h"
#include "tests/bench/pace.h"

#define LINES 16u
#define STREAMS 1024u /* under way on one line */
#define PORT 2379u
#define SINGLE_BYTES 344u /* of one of our bundles with one event */
#define EVENT_BYTES 130u  /* of a further event in it */
#define KEYS 100000u
#define KEY_BYTES 8u
#define FRAME_HEAD 9u
#define FRAME_MAX 16384u /* what each side takes without being asked */
#define CREDIT 65535     /* bytes that a side takes before it says more */

enum frame { DATA, HEADERS, RST_STREAM = 3, SETTINGS, PING = 6, GOAWAY, WINDOW_UPDATE };
#define END_STREAM 1u
#define ACK 1u
#define END_HEADERS 4u

struct stream {
    uint64_t started_us;
    bool has_body;
};

struct line {
    int fd;
    uint32_t next;  /* stream */
    int64_t credit; /* bytes it still takes */
    struct stream streams[STREAMS];
    uint8_t in[4 * (FRAME_HEAD + FRAME_MAX)];
    size_t n_in;
};

struct load {
    struct pace pace;
    uint32_t events;
    uint32_t n_failed;
    uint32_t turn;
    struct line lines[LINES];
};

static _Noreturn void die(const char *why)
{
    (void)fprintf(stderr, "etcd: %s\n", why);
    exit(1);
}

/* ---- what is sent ---- */

static uint8_t *put_u32(uint8_t *at, uint32_t value)
{
    value = htonl(value);
    memcpy(at, &value, sizeof(value));
    return at + sizeof(value);
}

static uint8_t *put_frame(uint8_t *at, size_t size, enum frame type, uint8_t flags, uint32_t stream)
{
    (void)put_u32(at, (uint32_t)size << 8);
    at[3] = (uint8_t)type;
    at[4] = flags;
    return put_u32(at + 5, stream);
}

static void send_all(const struct line *line, const uint8_t *data, size_t size)
{
    while (size > 0) {
        ssize_t n = send(line->fd, data, size, MSG_NOSIGNAL);
        if (n <= 0)
            die("a member closed the connection");
        data += n;
        size -= (size_t)n;
    }
}

/* A protobuf field of bytes: its number, their count, and they. */
static uint8_t *put_field(uint8_t *at, uint32_t number, size_t size)
{
    *at++ = (uint8_t)(number << 3 | 2);
    for (; size > 127; size >>= 7)
        *at++ = (uint8_t)(size | 128);
    *at++ = (uint8_t)size;
    return at;
}

static size_t field_bytes(size_t size)
{
    return size + (size > 127 ? 3 : 2);
}

/* PutRequest {1: key, 2: value} */
static uint8_t *put_request(uint8_t *at, uint32_t serial, size_t value_bytes)
{
    char key[KEY_BYTES + 1];

    (void)snprintf(key, sizeof(key), "%08u", serial % KEYS);
    at = put_field(at, 1, KEY_BYTES);
    memcpy(at, key, KEY_BYTES);
    at = put_field(at + KEY_BYTES, 2, value_bytes);
    memset(at, 'v', value_bytes);
    return at + value_bytes;
}

/* TxnRequest {2: RequestOp {2: PutRequest}, ...}: what it does if nothing is compared. */
static uint8_t *put_txn(uint8_t *at, uint32_t serial, uint32_t n)
{
    size_t request_bytes = field_bytes(KEY_BYTES) + field_bytes(EVENT_BYTES);

    for (uint32_t i = 0; i < n; i++) {
        at = put_field(at, 2, field_bytes(request_bytes));
        at = put_field(at, 2, request_bytes);
        at = put_request(at, serial * n + i, EVENT_BYTES);
    }
    return at;
}

/* HPACK without a memory (RFC 7541, 6.2.2): names by their number in its table, or spelled out. */
static size_t put_headers(uint8_t *at, const char *path)
{
    static const char first[] = "\x83\x86\x01\4etcd\x04"; /* POST, http, :authority, :path */
    static const char last[] = "\x0f\x10\x10"
                               "application/grpc" /* content-type */
                               "\0\2te\10trailers";
    uint8_t *start = at;

    memcpy(at, first, sizeof(first) - 1);
    at += sizeof(first) - 1;
    *at++ = (uint8_t)strlen(path);
    memcpy(at, path, strlen(path));
    at += strlen(path);
    memcpy(at, last, sizeof(last) - 1);
    return (size_t)(at + sizeof(last) - 1 - start);
}

/* False: the line takes no more now. */
static bool submit(struct load *load, struct line *line, uint64_t started_us)
{
    static uint8_t out[2 * (FRAME_HEAD + FRAME_MAX)];
    uint32_t stream = line->next, serial = load->pace.n_sent;
    bool is_single = load->events == 1;
    size_t headers =
        put_headers(out + FRAME_HEAD, is_single ? "/etcdserverpb.KV/Put" : "/etcdserverpb.KV/Txn");
    uint8_t *data = out + FRAME_HEAD + headers, *message = data + FRAME_HEAD + 5;
    uint8_t *end = is_single ? put_request(message, serial, SINGLE_BYTES)
                             : put_txn(message, serial, load->events);
    size_t size = (size_t)(end - message) + 5;

    MUST(size <= FRAME_MAX);
    if (line->credit < (int64_t)size)
        return false;
    (void)put_frame(out, headers, HEADERS, END_HEADERS, stream);
    *put_frame(data, size, DATA, END_STREAM, stream) = 0; /* not compressed */
    (void)put_u32(message - 4, (uint32_t)(size - 5));
    line->streams[stream / 2 % STREAMS] = (struct stream){.started_us = started_us};
    line->credit -= (int64_t)size;
    line->next += 2;
    send_all(line, out, (size_t)(end - out));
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

static uint32_t get_u32(const uint8_t *at)
{
    uint32_t value;

    memcpy(&value, at, sizeof(value));
    return ntohl(value);
}

static void finish(struct load *load, const struct stream *stream)
{
    load->pace.n_done++;
    if (stream->has_body)
        pace_take(&load->pace, stream->started_us, bench_now_us());
    else
        load->n_failed++;
}

static void take_frame(struct load *load, struct line *line, uint8_t *frame, size_t size)
{
    enum frame type = (enum frame)frame[3];
    uint32_t id = get_u32(frame + 5);
    struct stream *stream = &line->streams[id / 2 % STREAMS];

    if ((type == SETTINGS || type == PING) && !(frame[4] & ACK)) {
        size_t body = type == PING ? size : 0; /* a PING comes back as it was */
        (void)put_frame(frame, body, type, ACK, 0);
        send_all(line, frame, FRAME_HEAD + body);
    } else if (type == WINDOW_UPDATE && id == 0) {
        line->credit += get_u32(frame + FRAME_HEAD);
    } else if (type == GOAWAY) {
        die("a member refuses the connection");
    } else if (type == DATA) {
        stream->has_body = true;
    }
    if (type == RST_STREAM || (type <= HEADERS && (frame[4] & END_STREAM)))
        finish(load, stream);
}

static void take_all(struct load *load, struct line *line)
{
    ssize_t n = recv(line->fd, line->in + line->n_in, sizeof(line->in) - line->n_in, 0);
    size_t at = 0;

    if (n <= 0)
        die("a member closed the connection");
    line->n_in += (size_t)n;
    while (line->n_in - at >= FRAME_HEAD) {
        size_t size = get_u32(line->in + at) >> 8;
        if (size > FRAME_MAX)
            die("a frame is too long");
        if (line->n_in - at < FRAME_HEAD + size)
            break;
        take_frame(load, line, line->in + at, size);
        at += FRAME_HEAD + size;
    }
    line->n_in -= at;
    memmove(line->in, line->in + at, line->n_in);
}

static void run(struct load *load)
{
    struct pollfd polls[LINES];
    uint64_t now_us;

    for (uint32_t i = 0; i < LINES; i++)
        polls[i] = (struct pollfd){.fd = load->lines[i].fd, .events = POLLIN};
    pace_begin(&load->pace);
    while (now_us = bench_now_us(), !pace_is_over(&load->pace, now_us)) {
        submit_due(load, now_us);
        (void)poll(polls, LINES, pace_wait_ms(&load->pace, now_us));
        for (uint32_t i = 0; i < LINES; i++)
            if (polls[i].revents != 0)
                take_all(load, &load->lines[i]);
    }
}

/* ---- before and after ---- */

static void connect_to(struct line *line, const char *address)
{
    static const char preface[] = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
    struct sockaddr_in member = {.sin_family = AF_INET, .sin_port = htons(PORT)};
    uint8_t hello[2 * FRAME_HEAD + 4];
    int yes = 1;

    if (inet_pton(AF_INET, address, &member.sin_addr) != 1)
        die("an address is four numbers with dots");
    line->fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (line->fd < 0 || connect(line->fd, (struct sockaddr *)&member, sizeof(member)) != 0 ||
        setsockopt(line->fd, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof(yes)) != 0)
        die("no connection");
    line->next = 1;
    line->credit = CREDIT;
    send_all(line, (const uint8_t *)preface, sizeof(preface) - 1);
    /* No settings of ours, and room for all answers of a run. */
    (void)put_u32(put_frame(put_frame(hello, 0, SETTINGS, 0, 0), 4, WINDOW_UPDATE, 0, 0),
                  INT32_MAX - CREDIT);
    send_all(line, hello, sizeof(hello));
}

static _Noreturn void usage(void)
{
    (void)fprintf(stderr, "usage: etcd (--rate N | --window N) [--seconds S] [--events N] "
                          "ADDRESS...\n");
    exit(2);
}

static void read_options(struct load *load, int argc, char **argv)
{
    static const struct option names[] = {
        {"rate", required_argument, NULL, 'r'},
        {"window", required_argument, NULL, 'w'},
        {"seconds", required_argument, NULL, 's'},
        {"events", required_argument, NULL, 'e'},
        {NULL, 0, NULL, 0},
    };
    int option;

    while ((option = getopt_long(argc, argv, "", names, NULL)) != -1) {
        uint32_t value = optarg != NULL ? (uint32_t)strtoul(optarg, NULL, 10) : 0;
        if (option == 'r')
            load->pace.rate = value;
        else if (option == 'w')
            load->pace.window = value;
        else if (option == 's')
            load->pace.seconds = value;
        else if (option == 'e')
            load->events = value;
        else
            usage();
    }
    if (optind == argc || (load->pace.rate == 0) == (load->pace.window == 0) ||
        load->pace.seconds < 2 || load->events == 0 || load->events > 100)
        usage();
}

int main(int argc, char **argv)
{
    static struct load load = {.pace = {.seconds = 10, .warmup_ms = 1000}, .events = 1};
    struct pace *pace = &load.pace;

    read_options(&load, argc, argv);
    for (uint32_t i = 0; i < LINES; i++)
        connect_to(&load.lines[i], argv[optind + (int)i % (argc - optind)]);
    run(&load);
    (void)printf("{\"per_s\": %.1f, \"p50_ms\": %.2f, \"p99_ms\": %.2f, \"longest_gap_ms\": %.1f, "
                 "\"sent\": %u, \"failed\": %u}\n",
                 pace_per_s(pace), (double)sample_percentile_us(&pace->took, 50) / 1e3,
                 (double)sample_percentile_us(&pace->took, 99) / 1e3, (double)pace->gap_us / 1e3,
                 pace->n_sent, load.n_failed + pace->n_sent - pace->n_done);
    return pace->took.n > 0 ? 0 : 1;
}
