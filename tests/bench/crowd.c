/* Many clients, each with its own key and connections. Prints one line of JSON.
 *
 *   crowd GENESIS KEYS CLIENTS SECONDS put|get|named [DEPTH [RATE]]
 *
 * KEYS is a directory with 0.pem, 1.pem and so on. Each client keeps DEPTH calls under way. With
 * RATE, calls begin at that rate, DEPTH for each client in turn, however many are under way, and
 * each client holds a lease. A named put has a request id, so it shares no bundle. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>
#include <sys/resource.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "services/libapm2/apm2_objects.h"
#include "tests/bench/sample.h"

constexpr uint64_t SECOND_US = 1000000;
constexpr uint64_t WARM_UP_US = 2 * SECOND_US;
constexpr uint64_t RECOVERY_US = 5 * SECOND_US;
constexpr unsigned OVERLOAD_TIMEOUT_MS = 4000;
constexpr unsigned PROBES = 50;
constexpr int EVENTS_MAX = 512;
constexpr unsigned BURST_MAX = 2000;

struct client {
    struct apm2_session *session;
    struct apm2_held *held;
    char name[32];
};

struct crowd {
    struct client *clients;
    uint64_t n_clients, depth, rate;
    const char *kind;
    int poll_fd;
    uint64_t from_us, until_us; /* calls that end in this time count towards the rate */
    uint64_t n_begun, n_open, n_done, n_busy, n_undecided, n_failed;
};

static void need(bool is_good, const struct apm2_error_detail *why)
{
    if (is_good)
        return;
    (void)fprintf(stderr, "crowd: %s: %s\n", why->error, why->text);
    exit(1);
}

static uint64_t put_us(const struct client *client)
{
    uint64_t began_us = bench_now_us(), revision = 0;
    struct apm2_error_detail why;

    need(apm2_object_put(client->session, &(struct apm2_change){.name = client->name, .value = ""},
                         APM2_ANY_REVISION, &revision, &why),
         &why);
    return bench_now_us() - began_us;
}

static double lone_put_ms(const struct crowd *crowd)
{
    struct sample sample = {.n = 0};

    for (uint32_t i = 0; i < PROBES; i++)
        sample_add(&sample, put_us(&crowd->clients[0]));
    double ms = (double)sample_percentile_us(&sample, 50) / 1000;
    sample_release(&sample);
    return ms;
}

static void connect_client(struct crowd *crowd, const char *genesis, const char *keys, uint32_t i)
{
    struct client *client = &crowd->clients[i];
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = client};
    const struct apm2_wish lease = {.resource = client->name};
    char *key = mem_printf("%s/%u.pem", keys, i);
    struct apm2_error_detail why;

    (void)snprintf(client->name, sizeof(client->name), "crowd/%u", i);
    need(apm2_session_open(genesis, key, &client->session, &why), &why);
    MUST(epoll_ctl(crowd->poll_fd, EPOLL_CTL_ADD, apm2_session_fd(client->session), &event) == 0);
    (void)put_us(client);
    if (crowd->rate > 0)
        need(apm2_lease_take(client->session, &lease, &client->held, &why), &why);
    free(key);
}

static void begin(struct crowd *crowd, const struct client *client)
{
    static const char value[100] = "";
    const struct apm2_change change = {
        .name = client->name, .value = value, .value_size = sizeof(value)};
    const struct apm2_selection get = {
        .size = sizeof(get), .name = client->name, .skips_revision = true};
    struct apm2_transaction put = {.size = sizeof(put),
                                   .changes = &change,
                                   .n_changes = 1,
                                   .timeout_ms = crowd->rate > 0 ? OVERLOAD_TIMEOUT_MS : 0};
    struct apm2_error_detail why;
    struct apm2_call *call = nullptr;
    char id[48];

    (void)snprintf(id, sizeof(id), "%llu/%llu", (unsigned long long)crowd->from_us,
                   (unsigned long long)crowd->n_begun++);
    put.request_id = strcmp(crowd->kind, "named") == 0 ? id : nullptr;
    need(strcmp(crowd->kind, "get") == 0 ? apm2_call_list(client->session, &get, &call, &why)
                                         : apm2_call_change(client->session, &put, &call, &why),
         &why);
    crowd->n_open++;
}

static void collect(struct crowd *crowd, const struct client *client)
{
    uint64_t now_us = bench_now_us();
    struct apm2_error_detail why;

    for (struct apm2_call *call; (call = apm2_session_next(client->session)) != nullptr;) {
        if (apm2_call_result(call, &why))
            crowd->n_done += now_us >= crowd->from_us && now_us < crowd->until_us;
        else if (strcmp(why.error, "BUSY") == 0)
            crowd->n_busy++;
        else if (strcmp(why.error, "UNDECIDED") == 0)
            crowd->n_undecided++;
        else if (crowd->n_failed++ == 0)
            (void)fprintf(stderr, "crowd: %s: %s\n", why.error, why.text);
        apm2_call_close(&call);
        crowd->n_open--;
        if (crowd->rate == 0 && now_us < crowd->until_us)
            begin(crowd, client);
    }
}

static void run(struct crowd *crowd, uint64_t seconds)
{
    const uint64_t began_us = bench_now_us();
    struct epoll_event events[EVENTS_MAX];

    crowd->from_us = began_us + WARM_UP_US;
    crowd->until_us = crowd->from_us + seconds * SECOND_US;
    for (uint64_t now_us = began_us; now_us < crowd->until_us || crowd->n_open > 0;
         now_us = bench_now_us()) {
        uint64_t n_due = crowd->rate > 0 ? (now_us - began_us) * crowd->rate / SECOND_US
                                         : crowd->n_clients * crowd->depth;
        for (uint32_t i = 0; i < BURST_MAX && now_us < crowd->until_us && crowd->n_begun < n_due;
             i++)
            begin(crowd, &crowd->clients[crowd->n_begun / crowd->depth % crowd->n_clients]);
        for (int n = epoll_wait(crowd->poll_fd, events, EVENTS_MAX, 2); n > 0; n--)
            collect(crowd, events[n - 1].data.ptr);
    }
    while (crowd->rate > 0 && bench_now_us() < crowd->until_us + RECOVERY_US)
        (void)usleep(10000);
}

int main(int argc, char **argv)
{
    MUST(argc >= 6);
    const uint64_t seconds = strtoull(argv[4], nullptr, 10);
    struct crowd crowd = {.n_clients = strtoull(argv[3], nullptr, 10),
                          .kind = argv[5],
                          .depth = argc > 6 ? strtoull(argv[6], nullptr, 10) : 1,
                          .rate = argc > 7 ? strtoull(argv[7], nullptr, 10) : 0,
                          .poll_fd = epoll_create1(0)};
    unsigned n_lost = 0;

    MUST(seconds > 0 && crowd.depth > 0 && crowd.n_clients > 0);
    crowd.clients = mem_new(crowd.n_clients, sizeof(*crowd.clients));
    for (uint32_t i = 0; i < crowd.n_clients; i++)
        connect_client(&crowd, argv[1], argv[2], i);
    /* This one thread has to keep its rate beside hundreds. Only root may raise its priority. */
    (void)setpriority(PRIO_PROCESS, (id_t)gettid(), -20);
    double before_ms = lone_put_ms(&crowd);
    run(&crowd, seconds);
    double quiet_s = (double)(bench_now_us() - crowd.until_us) / SECOND_US,
           after_ms = lone_put_ms(&crowd);
    for (uint32_t i = 0; i < crowd.n_clients; i++) {
        n_lost += crowd.clients[i].held != nullptr && apm2_held_left_ms(crowd.clients[i].held) == 0;
        apm2_session_close(&crowd.clients[i].session);
    }
    (void)printf(
        "{\"per_s\":%llu,\"offered_per_s\":%llu,\"busy\":%llu,\"undecided\":%llu,"
        "\"failed\":%llu,\"lost\":%u,\"before_ms\":%.1f,\"after_ms\":%.1f,\"quiet_s\":%.1f}\n",
        (unsigned long long)(crowd.n_done / seconds),
        (unsigned long long)(crowd.n_begun / (seconds + WARM_UP_US / SECOND_US)),
        (unsigned long long)crowd.n_busy, (unsigned long long)crowd.n_undecided,
        (unsigned long long)crowd.n_failed, n_lost, before_ms, after_ms, quiet_s);
    free(crowd.clients);
    return 0;
}
