/* port_probe, port_watch: what a probe finds at libzmq's sockets, and at other programs. */
#define PORT 29160
#include "tests/support/buses.h"
#include "tests/support/test_clock.h"
#include "tests/support/unit.h"

#include <poll.h>
#include <pthread.h>

#include "common/platform/net/client_listener.h"
#include "common/platform/net/endpoint.h"
#include "common/platform/net/port_watch.h"
#include "common/pure/wire/wire.h"

static struct port_target target_at(uint16_t port, enum port_kind kind)
{
    struct port_target target = {.port = port, .kind = kind, .key = sites[0].pair.public_key};

    (void)snprintf(target.host, sizeof(target.host), "%s", address_of(0));
    return target;
}

static enum port_cause probe(struct port_target target, const struct curve_pair *own)
{
    struct port_probe it = {.target = target, .own = own};

    test_clock_stop(); /* each of these ports answers, however late */
    port_probe_all(&it, 1);
    test_clock_run();
    return it.cause;
}

START_TEST(a_bus_shows_its_key_and_admits_only_its_peers)
{
    struct port_target target = target_at(PORT, PORT_CONSENSUS);
    struct bus_message message;
    struct curve_pair other;

    curve_pair_new(&other);
    ck_assert_int_eq(probe(target, nullptr), PORT_CLOSED);
    ck_assert_int_eq(open_bus(0, (struct bus_rate){0}), APM_OK);
    const uint64_t n_refused = zap_refused(sites[0].zap);
    ck_assert_int_eq(probe(target, &sites[1].pair), PORT_WORKS);
    ck_assert_int_eq(probe(target, nullptr), PORT_WORKS);
    ck_assert_uint_eq(zap_refused(sites[0].zap), n_refused);
    ck_assert_int_eq(next(buses[0], &message, 50), BUS_NOTHING);

    ck_assert_int_eq(probe(target, &other), PORT_REFUSES_KEY);
    target.key = other.public_key;
    ck_assert_int_eq(probe(target, &sites[1].pair), PORT_OTHER_KEY);
}
END_TEST

START_TEST(the_port_for_clients_admits_a_probe_and_gives_it_no_place)
{
    const struct client_listener_config config = {.context = sites[0].context,
                                                  .zap = sites[0].zap,
                                                  .service = "consensus",
                                                  .curve = sites[0].pair,
                                                  .address = address_of(0),
                                                  .port = PORT + 1};
    struct client_listener *listener = nullptr;

    ck_assert_int_eq(client_listener_new(&config, &listener, &detail), APM_OK);
    ck_assert_int_eq(probe(target_at(PORT + 1, PORT_CLIENTS), nullptr), PORT_WORKS);
    ck_assert_uint_eq(client_listener_turn(listener, 1), 0);
    ck_assert_uint_eq(client_listener_count_admitted(listener), 0);
    client_listener_destroy(&listener);
}
END_TEST

/* ---- other programs ---- */

enum manner { SILENT, HANGS_UP, BANNER, WEB, ECHO, PLAIN_ZMQ, GREETS, GREETS_AS_ANOTHER };

struct server {
    enum manner manner;
    int listener;
};

static size_t first_words(enum manner manner, uint8_t out[128])
{
    static const char banner[] = "SSH-2.0-OpenSSH_9.2p1\r\n",
                      plain[64] = "\377\0\0\0\0\0\0\0\001\177\003\001NULL";
    struct wire_greeting greeting = {.client_port = 9096};

    if (manner == BANNER || manner == PLAIN_ZMQ) {
        const size_t size = manner == BANNER ? sizeof(banner) - 1 : sizeof(plain);
        memcpy(out, manner == BANNER ? banner : plain, size);
        return size;
    }
    memcpy(greeting.curve.b, sites[manner != GREETS].pair.public_key.b, sizeof(greeting.curve.b));
    return manner >= GREETS ? wire_encode(WIRE_greeting, &greeting, out, 128) : 0;
}

static void *serve_one(void *argument)
{
    static const char refusal[] = "HTTP/1.1 400 Bad Request\r\n\r\n";
    const struct server *server = argument;
    uint8_t bytes[128];

    (void)poll(&(struct pollfd){.fd = server->listener, .events = POLLIN}, 1, PATIENCE_MS);
    const int fd = accept(server->listener, nullptr, nullptr);
    (void)send(fd, bytes, first_words(server->manner, bytes), MSG_NOSIGNAL);
    for (ssize_t n; server->manner != HANGS_UP && (n = read(fd, bytes, sizeof(bytes))) > 0;) {
        if (server->manner == ECHO)
            (void)send(fd, bytes, (size_t)n, MSG_NOSIGNAL);
        if (server->manner == WEB && memchr(bytes, '\n', (size_t)n) != nullptr)
            (void)send(fd, refusal, sizeof(refusal) - 1, MSG_NOSIGNAL);
    }
    (void)close(fd);
    return nullptr;
}

static const struct {
    enum manner manner;
    enum port_kind kind;
    enum port_cause want;
} programs[] = {
    {SILENT, PORT_CONSENSUS, PORT_HANGS},    {SILENT, PORT_GREETING, PORT_HANGS},
    {HANGS_UP, PORT_CLIENTS, PORT_HANGS_UP}, {HANGS_UP, PORT_GREETING, PORT_HANGS_UP},
    {BANNER, PORT_CONSENSUS, PORT_STRANGER}, {BANNER, PORT_GREETING, PORT_STRANGER},
    {WEB, PORT_ANTI_ENTROPY, PORT_STRANGER}, {WEB, PORT_GREETING, PORT_STRANGER},
    {ECHO, PORT_CLIENTS, PORT_STRANGER},     {PLAIN_ZMQ, PORT_CONSENSUS, PORT_STRANGER},
    {GREETS, PORT_GREETING, PORT_WORKS},     {GREETS_AS_ANOTHER, PORT_GREETING, PORT_OTHER_KEY},
    {GREETS, PORT_CONSENSUS, PORT_STRANGER},
};

START_TEST(other_programs_are_told_apart_in_one_round)
{
    struct server servers[N_ELEMENTS(programs)];
    struct port_probe probes[N_ELEMENTS(programs)];
    pthread_t threads[N_ELEMENTS(programs)];
    struct endpoint at;

    for (size_t i = 0; i < N_ELEMENTS(programs); i++) {
        const uint16_t port = (uint16_t)(PORT + 2 + i);
        servers[i].manner = programs[i].manner;
        probes[i] = (struct port_probe){.target = target_at(port, programs[i].kind)};
        ck_assert(endpoint_find(address_of(0), port, &at));
        ck_assert_int_eq(endpoint_listen(&at, &servers[i].listener), 0);
        ck_assert_int_eq(pthread_create(&threads[i], nullptr, serve_one, &servers[i]), 0);
    }
    port_probe_all(probes, N_ELEMENTS(programs));
    for (size_t i = 0; i < N_ELEMENTS(programs); i++) {
        ck_assert_int_eq(pthread_join(threads[i], nullptr), 0);
        (void)close(servers[i].listener);
        ck_assert_msg(probes[i].cause == programs[i].want, "row %zu: %s", i,
                      port_cause_word(probes[i].cause));
    }
}
END_TEST

/* ---- the watch, whose clock the test sets ---- */

static uint64_t now_ms = 100000;

static void turn_until(struct port_watch *watch, const struct port_target *target,
                       enum port_cause want)
{
    for (int i = 0; i < PATIENCE_MS; i++, now_ms += 100) {
        port_watch_set(watch, 2, target, PORT_NEED_ROUTINE);
        port_watch_turn(watch, now_ms);
        if (port_watch_record(watch, 2, target->kind)->cause == want)
            return;
        usleep(1000);
    }
    ck_abort_msg("the port was never %s", port_cause_word(want));
}

START_TEST(a_watch_follows_a_port_and_forgets_one_that_has_moved)
{
    struct port_watch *watch = port_watch_new(PORT_CONSENSUS, &sites[1].pair);
    struct port_target target = target_at(PORT, PORT_CONSENSUS);

    turn_until(watch, &target, PORT_CLOSED);
    ck_assert_int_eq(open_bus(0, (struct bus_rate){0}), APM_OK);
    turn_until(watch, &target, PORT_WORKS);
    ck_assert_int_eq(bus_set_peers(buses[0], nullptr, 0, &detail), APM_OK);
    turn_until(watch, &target, PORT_REFUSES_KEY);

    target.port++;
    port_watch_set(watch, 2, &target, PORT_NEED_ROUTINE);
    ck_assert_int_eq(port_watch_record(watch, 2, PORT_CONSENSUS)->cause, PORT_UNKNOWN);
    turn_until(watch, &target, PORT_CLOSED);
    port_watch_turn(watch, now_ms);
    ck_assert_int_eq(port_watch_record(watch, 2, PORT_CONSENSUS)->cause, PORT_UNKNOWN);
    port_watch_destroy(&watch);
}
END_TEST

UNIT_MAIN("port_probe", two_sites, close_bus, {
    tcase_add_test(tc, a_bus_shows_its_key_and_admits_only_its_peers);
    tcase_add_test(tc, the_port_for_clients_admits_a_probe_and_gives_it_no_place);
    tcase_add_test(timed, other_programs_are_told_apart_in_one_round);
    tcase_add_test(tc, a_watch_follows_a_port_and_forgets_one_that_has_moved);
})
