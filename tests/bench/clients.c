/*
 * clients - confirmed puts of clients with their own keys and connections, one at a time each.
 *
 *   clients GENESIS KEYS CLIENTS SECONDS
 *
 * KEYS is a directory with 0.pem, 1.pem and so on. It uses the shared library, so LD_LIBRARY_PATH
 * can name a release's. A call that fails ends the program, and there is no figure.
 */
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "services/libapm2/apm2_objects.h"
#include "tests/bench/pace.h"

#define VALUE_BYTES 344u /* as in the single puts of etcd.c */
#define EVENTS_MAX 128

struct client {
    struct apm2_session *session;
    uint64_t began_us;
    char name[32];
};

static struct apm2_error_detail why;

static void need(bool is_good)
{
    if (is_good)
        return;
    (void)fprintf(stderr, "clients: %s: %s\n", why.error, why.text);
    _Exit(1);
}

static void begin(struct pace *pace, struct client *client)
{
    static const uint8_t value[VALUE_BYTES] = {1};
    const struct apm2_change change = {
        .name = client->name, .value = value, .value_size = sizeof(value)};
    const struct apm2_transaction put = {.size = sizeof(put), .changes = &change, .n_changes = 1};
    struct apm2_call *call = NULL;

    client->began_us = bench_now_us();
    need(apm2_call_change(client->session, &put, &call, &why));
    pace->n_sent++;
}

static void collect(struct pace *pace, struct client *client)
{
    struct apm2_call *call = apm2_session_next(client->session);

    if (call == NULL)
        return;
    need(apm2_call_result(call, &why));
    apm2_call_close(&call);
    pace->n_done++;
    pace_take(pace, client->began_us, bench_now_us());
    if (bench_now_us() < pace->end_us)
        begin(pace, client);
}

static void run(struct pace *pace, struct client *clients, uint32_t n, int poll_fd)
{
    struct epoll_event events[EVENTS_MAX];

    pace_begin(pace);
    for (uint32_t i = 0; i < n; i++)
        begin(pace, &clients[i]);
    while (pace->n_done < pace->n_sent)
        for (int i = 0, n_ready = epoll_wait(poll_fd, events, EVENTS_MAX, -1); i < n_ready; i++)
            collect(pace, events[i].data.ptr);
}

int main(int argc, char **argv)
{
    MUST(argc == 5);
    const uint32_t n = (uint32_t)strtoul(argv[3], NULL, 10);
    struct pace connecting = {.seconds = 0};
    struct pace pace = {.seconds = (uint32_t)strtoul(argv[4], NULL, 10), .warmup_ms = 1000};
    struct client *clients = mem_new(n, sizeof(*clients));
    const int poll_fd = epoll_create1(EPOLL_CLOEXEC);

    for (uint32_t i = 0; i < n; i++) {
        struct epoll_event event = {.events = EPOLLIN, .data.ptr = &clients[i]};
        char *key = mem_printf("%s/%u.pem", argv[2], i);
        (void)snprintf(clients[i].name, sizeof(clients[i].name), "clients/%u", i);
        need(apm2_session_open(argv[1], key, &clients[i].session, &why));
        MUST(epoll_ctl(poll_fd, EPOLL_CTL_ADD, apm2_session_fd(clients[i].session), &event) == 0);
        free(key);
    }
    run(&connecting, clients, n, poll_fd);
    run(&pace, clients, n, poll_fd);
    pace_report(&pace, 0);
    for (uint32_t i = 0; i < n; i++)
        apm2_session_close(&clients[i].session);
    sample_release(&connecting.took);
    sample_release(&pace.took);
    free(clients);
    return 0;
}
