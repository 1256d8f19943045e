/* bus: how many connections it holds, and whose. */
#include "common/platform/net/bus_socket.h"
#include "common/platform/net/connection_guard.h"
#include "tests/support/buses.h"
#include "tests/support/raw_curve.h"
#include "tests/support/unit.h"

#include <malloc.h>
#include <netinet/tcp.h>
#include <sys/resource.h>

#define SILENT (BUS_CONNECTIONS_MAX + 200u)

/* Both ends are ours: twice what a bus counts on. */
static void raise_descriptors(void)
{
    struct rlimit files;
    ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &files), 0);
    files.rlim_cur = files.rlim_max;
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &files), 0);
    ck_assert_uint_gt(files.rlim_cur, 2 * SILENT + 64);
}

/* What the guard does in so many tenths of a second, at once. */
static uint32_t turn(struct bus *bus, unsigned n)
{
    static uint64_t now_ms = 1000;
    uint32_t n_cut = 0;
    for (unsigned i = 0; i < n; i++) {
        usleep(20000); /* libzmq's thread has its share */
        now_ms += 200;
        n_cut += bus_turn(bus, now_ms);
    }
    return n_cut;
}

START_TEST(silent_connections_make_room_for_peers)
{
    static int fds[SILENT];
    raise_descriptors();
    open_both();
    turn(buses[0], 5);
    send_soon(1, 0, text("before"));
    expect(buses[0], 1, text("before"));
    uint32_t n_cut = 0;
    for (size_t i = 0; i < SILENT; i++) {
        fds[i] = tcp_to(PORT);
        n_cut += i % 64 == 0 ? turn(buses[0], 1) : 0;
    }
    n_cut += turn(buses[0], 10);
    ck_assert_uint_ge(n_cut, 100); /* 201, less what libzmq was tired of already */
    send_soon(1, 0, text("still connected"));
    expect(buses[0], 1, text("still connected"));
    ck_assert_uint_eq(bus_counters(buses[1], 0).dropped, 0);

    bus_destroy(&buses[1]);
    ck_assert_int_eq(reopen_bus(1, (struct bus_rate){0}), APM_OK);
    send_soon(1, 0, text("connected anew"));
    expect(buses[0], 1, text("connected anew"));
    for (size_t i = 0; i < SILENT; i++)
        close(fds[i]);
}
END_TEST

/* A validator has the key to any number of connections. */
START_TEST(a_peer_holds_a_few_connections_only)
{
    enum { N = 30 };
    void *context = zmq_ctx_new();
    void *dealers[N];
    open_both();
    for (unsigned i = 0; i < N; i++)
        dealers[i] = dealer_to(context, PORT, &sites[1].pair);
    ck_assert_uint_eq(turn(buses[0], 20), 0); /* none has spoken: whose they are is not known */
    for (unsigned i = 0; i < N; i++) {
        zmq_send(dealers[i], "one of many", 11, 0);
        expect(buses[0], 1, text("one of many"));
    }
    ck_assert_uint_eq(turn(buses[0], 1), N - BUS_CONNECTIONS_OF_PEER);
    send_soon(1, 0, text("its own"));
    expect(buses[0], 1, text("its own"));
    for (unsigned i = 0; i < N; i++)
        zmq_close(dealers[i]);
    zmq_ctx_term(context);
}
END_TEST

START_TEST(a_peers_message_without_end_is_cut_off)
{
    static uint8_t part[MIB];
    struct raw_curve curve;
    open_both();
    int fd = tcp_to(PORT);
    ck_assert(raw_curve_connect_as(fd, sites[0].pair.public_key.b, sites[1].pair.secret, &curve));
    uint64_t sent_bytes = 0;
    uint32_t n_cut = 0;
    while (n_cut == 0 && sent_bytes < BUS_UNTAKEN_BYTES_MAX / 2) {
        sent_bytes += raw_curve_send(&curve, part, sizeof(part), false) ? sizeof(part) : 0;
        n_cut += turn(buses[0], 1);
    }
    ck_assert_uint_eq(n_cut, 1);
    ck_assert_uint_gt(sent_bytes, GUARD_UNFINISHED_BYTES_MAX);
    send_soon(1, 0, text("its own"));
    expect(buses[0], 1, text("its own"));
    close(fd);
}
END_TEST

START_TEST(a_peer_gains_no_room_by_more_addresses)
{
    enum { ADDRESSES = 5, PARTS = 4 };
    static uint8_t part[MIB];
    struct raw_curve curve;
    uint32_t n_cut = 0;
    open_both();
    for (uint32_t i = 1; i <= ADDRESSES; i++) {
        int fd = tcp_from_to(htonl(INADDR_LOOPBACK + i), PORT);
        ck_assert(
            raw_curve_connect_as(fd, sites[0].pair.public_key.b, sites[1].pair.secret, &curve));
        for (unsigned n = 0; n < PARTS; n++)
            ck_assert(raw_curve_send(&curve, part, sizeof(part), false));
    }
    for (unsigned i = 0; i < 200 && n_cut < 3; i++)
        n_cut += turn(buses[0], 1);
    ck_assert_uint_eq(n_cut, 3); /* two of 4 MiB fit */
    send_soon(1, 0, text("its own"));
    expect(buses[0], 1, text("its own"));
}
END_TEST

START_TEST(parts_that_drip_keep_no_buffers)
{
    enum { PARTS = 1000, OF_ONE_BYTES_MAX = 1024 };
    static const uint8_t part[40];
    const int on = 1;
    struct raw_curve curve;
    open_both();
    int fd = tcp_to(PORT);
    ck_assert_int_eq(setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)), 0);
    ck_assert(raw_curve_connect_as(fd, sites[0].pair.public_key.b, sites[1].pair.secret, &curve));
    size_t before_bytes = mallinfo2().uordblks;
    for (unsigned i = 0; i < PARTS; i++) {
        ck_assert(raw_curve_send(&curve, part, sizeof(part), false));
        usleep(200); /* libzmq reads each by itself */
    }
    ck_assert_uint_lt(mallinfo2().uordblks, before_bytes + (size_t)PARTS * OF_ONE_BYTES_MAX);
    close(fd);
}
END_TEST

/* Which of bus 1's connections the next message from bus 0 comes by. */
static uint64_t next_route(void)
{
    uint64_t route = 0;

    send_soon(0, 1, text("hello"));
    ck_assert_int_gt(zmq_recv(bus_socket(buses[1]), &route, sizeof(route), 0), 0);
    ck_assert_int_gt(zmq_recv(bus_socket(buses[1]), NULL, 0, 0), 0);
    return route;
}

START_TEST(a_peer_that_answers_is_cut_off_and_dialled_again)
{
    enum { ROUTE_BYTES = 5, MESSAGES = 4, PARTS = 1000 };
    open_both();
    uint64_t route = next_route();
    (void)turn(buses[0], 5);
    ck_assert_uint_eq(next_route(), route);

    for (unsigned n = 0; n < MESSAGES; n++) {
        ck_assert_int_gt(zmq_send(bus_socket(buses[1]), &route, ROUTE_BYTES, ZMQ_SNDMORE), 0);
        for (unsigned i = 1; i <= PARTS; i++)
            ck_assert_int_gt(zmq_send(bus_socket(buses[1]), "x", 1, i < PARTS ? ZMQ_SNDMORE : 0),
                             0);
        usleep(20000); /* the queue takes one at a time */
    }
    (void)turn(buses[0], 25);
    ck_assert_uint_ne(next_route(), route);
}
END_TEST

#define ADMITS(properties) admits(span_of(properties, sizeof(properties) - 1))

static bool admits(struct span more)
{
    int fd = tcp_to(PORT);
    bool is_admitted =
        raw_curve_connect_talkative(fd, sites[0].pair.public_key.b, sites[1].pair.secret, more);

    close(fd);
    return is_admitted;
}

START_TEST(a_handshake_with_an_identity_or_other_properties_fails)
{
    open_both();
    ck_assert(ADMITS(""));
    ck_assert(ADMITS("\010Identity\0\0\0\0"));
    ck_assert(!ADMITS("\010Identity\0\0\0\004same"));
    ck_assert(!ADMITS("\010Identity\0\0\0\0\010Identity\0\0\0\004same"));
    ck_assert(!ADMITS("\010X-Banana\0\0\0\0"));
}
END_TEST

/* libzmq aborts without our crypto_box_beforenm. */
START_TEST(a_server_with_a_false_key_ends_nobody)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(PORT + 9)};
    void *context = zmq_ctx_new();
    void *dealer = dealer_to(context, PORT + 9, &sites[1].pair);
    int listener = socket(AF_INET, SOCK_STREAM, 0);

    ck_assert_int_eq(inet_pton(AF_INET, address_of(0), &address.sin_addr), 1);
    ck_assert_int_eq(bind(listener, (struct sockaddr *)&address, sizeof(address)), 0);
    ck_assert_int_eq(listen(listener, 1), 0);
    int fd = accept(listener, NULL, NULL);
    ck_assert(raw_curve_welcome_zero(fd, sites[0].pair.secret));
    close(fd);
    close(listener);
    zmq_close(dealer);
    zmq_ctx_term(context);
}
END_TEST

UNIT_MAIN("bus connections", two_sites, close_bus, {
    tcase_add_test(tc, silent_connections_make_room_for_peers);
    tcase_add_test(tc, a_peer_holds_a_few_connections_only);
    tcase_add_test(tc, a_peers_message_without_end_is_cut_off);
    tcase_add_test(tc, a_peer_gains_no_room_by_more_addresses);
    tcase_add_test(tc, parts_that_drip_keep_no_buffers);
    tcase_add_test(tc, a_peer_that_answers_is_cut_off_and_dialled_again);
    tcase_add_test(tc, a_handshake_with_an_identity_or_other_properties_fails);
    tcase_add_test(tc, a_server_with_a_false_key_ends_nobody);
})
