/*
 * clients - confirmed puts or gets of clients with their own keys and connections. Each client has
 * one call under way.
 *
 *   clients GENESIS KEYS put|get CLIENTS WARM-UP LENGTH [PERIOD-MS]
 *
 * KEYS is a directory with 0.pem, 1.pem and so on. WARM-UP and LENGTH are each a number of calls
 * for each client, such as 40, or a time, such as 2.5s. Prints one line of JSON about the calls of
 * LENGTH. A call that fails or returns a wrong value ends the program, and there is no figure.
 * With PERIOD-MS, a single client waits after each call until that time has passed since its start.
 */
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "services/libapm2/apm2_objects.h"
#include "tests/bench/pace.h"

constexpr unsigned VALUE_BYTES = 344; /* as in the single puts of etcd.c */
constexpr int EVENTS_MAX = 128;

/* A client goes on until it has reached both. */
struct length {
    uint64_t n_calls, us;
};

struct client {
    struct apm2_session *session;
    uint64_t began_us, n_calls;
    char name[32];
    uint8_t value[VALUE_BYTES];
};

struct load {
    struct client *clients;
    uint32_t n_clients;
    uint64_t period_us;
    int poll_fd;
    bool is_get;
    struct length length;
    struct pace pace;
};

static struct apm2_error_detail why;

static void need(bool is_good)
{
    if (is_good)
        return;
    (void)fprintf(stderr, "clients: %s: %s\n", why.error, why.text);
    _Exit(1);
}

static void begin(struct load *load, struct client *client)
{
    const struct apm2_change change = {
        .name = client->name, .value = client->value, .value_size = VALUE_BYTES};
    const struct apm2_transaction put = {.size = sizeof(put), .changes = &change, .n_changes = 1};
    /* This is the request of apm2_object_get. Without skips_revision it would be a list. */
    const struct apm2_selection get = {
        .size = sizeof(get), .name = client->name, .skips_revision = true};
    struct apm2_call *call = nullptr;

    client->began_us = bench_now_us();
    need(load->is_get ? apm2_call_list(client->session, &get, &call, &why)
                      : apm2_call_change(client->session, &put, &call, &why));
    client->n_calls++;
    load->pace.n_sent++;
}

static void check_value(const struct client *client, const struct apm2_objects *found)
{
    if (found->n == 1 && found->list[0]->value_size == VALUE_BYTES &&
        memcmp(found->list[0]->value, client->value, VALUE_BYTES) == 0)
        return;
    (void)fprintf(stderr, "clients: a get of %s did not return the value that was put\n",
                  client->name);
    _Exit(1);
}

static void collect(struct load *load, struct client *client)
{
    struct apm2_call *call = apm2_session_next(client->session);

    if (call == nullptr)
        return;
    need(apm2_call_result(call, &why));
    if (load->is_get)
        check_value(client, apm2_call_objects(call));
    apm2_call_close(&call);
    const uint64_t now_us = bench_now_us();
    load->pace.n_done++;
    pace_take(&load->pace, client->began_us, now_us);
    if (now_us < client->began_us + load->period_us)
        (void)usleep((useconds_t)(client->began_us + load->period_us - now_us));
    if (client->n_calls < load->length.n_calls || now_us < load->pace.begin_us + load->length.us)
        begin(load, client);
}

/* Every call counts, so the pace has no end until the last one has returned. */
static void run(struct load *load, bool is_get, struct length length)
{
    struct epoll_event events[EVENTS_MAX];

    sample_release(&load->pace.took);
    load->pace = (struct pace){.seconds = UINT32_MAX};
    load->is_get = is_get;
    load->length = length;
    pace_begin(&load->pace);
    for (uint32_t i = 0; i < load->n_clients; i++) {
        load->clients[i].n_calls = 0;
        begin(load, &load->clients[i]);
    }
    while (load->pace.n_done < load->pace.n_sent)
        for (int i = 0, n = epoll_wait(load->poll_fd, events, EVENTS_MAX, -1); i < n; i++)
            collect(load, events[i].data.ptr);
    pace_end_early(&load->pace, bench_now_us());
}

static void connect_client(struct load *load, const char *genesis, const char *keys, uint32_t i)
{
    struct client *client = &load->clients[i];
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = client};
    char *key = mem_printf("%s/%u.pem", keys, i);

    (void)snprintf(client->name, sizeof(client->name), "clients/%u", i);
    need(apm2_session_open(genesis, key, &client->session, &why));
    randombytes_buf(client->value, VALUE_BYTES);
    MUST(epoll_ctl(load->poll_fd, EPOLL_CTL_ADD, apm2_session_fd(client->session), &event) == 0);
    free(key);
}

[[noreturn]] static void usage(void)
{
    (void)fprintf(stderr,
                  "usage: clients GENESIS KEYS put|get CLIENTS WARM-UP LENGTH [PERIOD-MS]\n");
    exit(2);
}

static struct length read_length(const char *text)
{
    char *unit = nullptr;
    const double number = strtod(text, &unit);

    if (number > 0 && strcmp(unit, "s") == 0)
        return (struct length){.us = (uint64_t)(number * 1e6)};
    if (number < 1 || *unit != '\0')
        usage();
    return (struct length){.n_calls = (uint64_t)number};
}

int main(int argc, char **argv)
{
    if (argc != 7 && argc != 8)
        usage();
    const bool is_get = strcmp(argv[3], "get") == 0;
    const struct length warm_up = read_length(argv[5]), length = read_length(argv[6]);
    struct load load = {.n_clients = (uint32_t)strtoul(argv[4], nullptr, 10),
                        .period_us = argc == 8 ? strtoull(argv[7], nullptr, 10) * 1000 : 0,
                        .poll_fd = epoll_create1(EPOLL_CLOEXEC)};

    if (load.n_clients == 0 || (!is_get && strcmp(argv[3], "put") != 0))
        usage();
    load.clients = mem_new(load.n_clients, sizeof(*load.clients));
    for (uint32_t i = 0; i < load.n_clients; i++)
        connect_client(&load, argv[1], argv[2], i);
    run(&load, false, (struct length){.n_calls = 1}); /* connects, and gives the gets a value */
    run(&load, is_get, warm_up);
    pace_mark();
    run(&load, is_get, length);
    pace_mark();
    pace_report(&load.pace, 0);
    for (uint32_t i = 0; i < load.n_clients; i++)
        apm2_session_close(&load.clients[i].session);
    sample_release(&load.pace.took);
    free(load.clients);
    return 0;
}
