/* bus: how many connections it holds, and whose. */
#define PORT 29180

#include "common/platform/net/bus_socket.h"
#include "common/platform/net/zmq_hooks.h"
#include "common/platform/os/clock.h"
#include "tests/support/buses.h"
#include "tests/support/raw_curve.h"
#include "tests/support/unit.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/resource.h>

#define SILENT (BUS_CONNECTIONS_MAX + 200u)
constexpr unsigned TURN_MS = 20;
constexpr unsigned TURNS_MAX = PATIENCE_MS / TURN_MS;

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
        usleep(TURN_MS * 1000); /* libzmq's thread has its share */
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

static struct raw_curve connect_as_peer(in_addr_t from)
{
    struct raw_curve curve;

    ck_assert(raw_curve_connect_as(tcp_from_to(from, PORT), sites[0].pair.public_key.b,
                                   sites[1].pair.secret, &curve));
    return curve;
}

START_TEST(a_peers_unfinished_messages_are_cut_off_whatever_its_address)
{
    uint32_t n_cut = 0;
    open_both();
    for (uint32_t i = 1; i <= 5; i++) {
        const struct raw_curve curve = connect_as_peer(htonl(INADDR_LOOPBACK + i));
        ck_assert(raw_curve_begin(&curve, (size_t)4 * MIB));
    }
    for (unsigned i = 0; i < TURNS_MAX && n_cut < 3; i++)
        n_cut += turn(buses[0], 1);
    ck_assert_uint_eq(n_cut, 3); /* two fit */
    send_soon(1, 0, text("its own"));
    expect(buses[0], 1, text("its own"));
}
END_TEST

static void await_no_deadline(int alarm_fd)
{
    eventfd_t n_rings;

    for (unsigned i = 0; i < TURNS_MAX && bus_deadline_ms(buses[0]) != CLOCK_NEVER; i++)
        (void)turn(buses[0], 1);
    (void)eventfd_read(alarm_fd, &n_rings);
}

static void await_alarm(int alarm_fd)
{
    ck_assert_int_eq(poll(&(struct pollfd){.fd = alarm_fd, .events = POLLIN}, 1, PATIENCE_MS), 1);
}

/* Connected, and nothing under way that could ring the alarm. */
static int open_quiet_buses(void)
{
    int alarm_fd = zmq_hooks_open_alarm();

    ck_assert_int_ge(alarm_fd, 0);
    open_both();
    for (uint32_t from = 0; from < 2; from++) {
        send_soon(from, 1 - from, text("urgent"));
        expect(buses[1 - from], from, text("urgent"));
        while (bus_send_bulk(buses[from], UINT64_C(1) << (1 - from), text("bulk")) == 0)
            usleep(10000);
        expect(buses[1 - from], from, text("bulk"));
    }
    await_no_deadline(alarm_fd);
    ck_assert_uint_eq(bus_deadline_ms(buses[0]), CLOCK_NEVER);
    return alarm_fd;
}

START_TEST(a_quiet_bus_is_woken_by_a_connection_and_by_an_unfinished_message)
{
    int alarm_fd = open_quiet_buses();
    const struct raw_curve curve = connect_as_peer(INADDR_ANY);

    await_alarm(alarm_fd);
    ck_assert_uint_ne(bus_deadline_ms(buses[0]), CLOCK_NEVER);
    await_no_deadline(alarm_fd);

    ck_assert(raw_curve_begin(&curve, (size_t)2 * ZMQ_HOOKS_ALARM_BYTES));
    await_alarm(alarm_fd);
    ck_assert_uint_ne(bus_deadline_ms(buses[0]), CLOCK_NEVER);
    (void)turn(buses[0], 5);
    ck_assert_uint_ne(bus_deadline_ms(buses[0]), CLOCK_NEVER); /* the bytes are still there */
}
END_TEST

START_TEST(a_bus_wants_turns_while_a_peer_is_away)
{
    (void)open_quiet_buses();
    bus_destroy(&buses[1]);
    for (unsigned i = 0; i < TURNS_MAX && bus_deadline_ms(buses[0]) == CLOCK_NEVER; i++)
        (void)turn(buses[0], 1);
    (void)turn(buses[0], 5);
    ck_assert_uint_ne(bus_deadline_ms(buses[0]), CLOCK_NEVER);
}
END_TEST

static bool count_frames(void *arg, short)
{
    unsigned *n_frames = arg;
    struct bus_message message;

    for (; bus_receive(buses[0], &message) == BUS_MESSAGE; ++*n_frames)
        bus_message_release(&message);
    return false;
}

/* The loop does not look at a socket that was emptied, so its descriptor has to tell. */
START_TEST(a_frame_after_the_last_one_wakes_the_loop)
{
    unsigned n_frames = 0;
    struct loop *loop = loop_new();

    open_both();
    bus_attach(buses[0], loop, (struct loop_fn){count_frames, &n_frames});
    for (unsigned n_sent = 1; n_sent <= 300; n_sent++) {
        uint64_t until_ms = clock_mono_ms() + PATIENCE_MS;
        send_soon(1, 0, text("one"));
        while (n_sent % 3 == 0 && n_frames < n_sent) {
            loop_turn(loop, PATIENCE_MS);
            ck_assert_uint_lt(clock_mono_ms(), until_ms);
        }
    }
    loop_destroy(&loop);
}
END_TEST

static const struct raw_flags forbidden[] = {
    {.outer = 1}, {.inner = 1}, {.outer = 4}, {.inner = 2}};

/* libzmq would collect the parts without a limit, and answering a PING can make it abort. */
START_TEST(a_part_or_a_command_ends_the_connection)
{
    open_both();
    struct raw_curve curve = connect_as_peer(INADDR_ANY);
    ck_assert(raw_curve_send(&curve, text("plain"), (struct raw_flags){0}));
    expect(buses[0], 1, text("plain"));
    /* The frame's head may end the connection before its body is sent. */
    (void)raw_curve_send(&curve, span_of("\004PING\0\0", 7), forbidden[_i]);
    ck_assert(raw_curve_is_closed(&curve));
    ck_assert(!bus_socket_has_message(bus_socket(buses[0])));
    close(curve.fd);
}
END_TEST

START_TEST(a_peer_that_answered_is_dialled_again)
{
    uint8_t route[5];
    open_both();
    send_soon(0, 1, text("hello"));
    ck_assert_int_eq(zmq_recv(bus_socket(buses[1]), route, sizeof(route), 0), sizeof(route));
    for (unsigned i = 0; i < 4; i++) {
        ck_assert_int_gt(zmq_send(bus_socket(buses[1]), route, sizeof(route), ZMQ_SNDMORE), 0);
        ck_assert_int_gt(zmq_send(bus_socket(buses[1]), "x", 1, 0), 0);
        usleep(20000); /* the queue takes one at a time */
    }
    bus_destroy(&buses[1]);
    ck_assert_int_eq(reopen_bus(1, (struct bus_rate){0}), APM_OK);
    for (unsigned i = 0; i < TURNS_MAX && !bus_socket_has_message(bus_socket(buses[1])); i++) {
        (void)bus_send(buses[0], 1, text("again"));
        (void)turn(buses[0], 1);
    }
    expect(buses[1], 0, text("again"));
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

/* A DEALER with a message to send connects. Returns what `serve` returns. */
static bool play_server(bool (*serve)(int fd))
{
    const int on = 1, off = 0;
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(PORT + 9)};
    const struct bus_socket_bounds bounds = {KIB, 1, 1};
    void *dealer = bus_socket_new(sites[1].context, ZMQ_DEALER, &bounds);
    int listener = socket(AF_INET, SOCK_STREAM, 0);

    ck_assert_int_eq(zmq_setsockopt(dealer, ZMQ_IMMEDIATE, &off, sizeof(off)), 0);
    ck_assert_int_eq(zmq_setsockopt(dealer, ZMQ_LINGER, &off, sizeof(off)), 0);
    ck_assert(bus_socket_secure(dealer, &sites[0].pair.public_key, &sites[1].pair));
    ck_assert(bus_socket_dial(dealer, address_of(0), PORT + 9));
    ck_assert_int_eq(zmq_send(dealer, "secret", 6, ZMQ_DONTWAIT), 6);
    ck_assert_int_eq(setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)), 0);
    ck_assert_int_eq(inet_pton(AF_INET, address_of(0), &address.sin_addr), 1);
    ck_assert_int_eq(bind(listener, (struct sockaddr *)&address, sizeof(address)), 0);
    ck_assert_int_eq(listen(listener, 1), 0);
    int fd = accept(listener, nullptr, nullptr);
    bool result = serve(fd);
    close(fd);
    close(listener);
    zmq_close(dealer);
    return result;
}

static bool welcome_with_zero_key(int fd)
{
    return raw_curve_welcome_zero(fd, sites[0].pair.secret);
}

/* libzmq aborts without our hook for crypto_box_beforenm. */
START_TEST(a_server_with_a_false_key_ends_nobody)
{
    ck_assert(play_server(welcome_with_zero_key));
}
END_TEST

START_TEST(a_server_without_any_key_gets_no_message)
{
    ck_assert(!play_server(raw_curve_ready_zero));
}
END_TEST

/* As a program has them that also uses libapm2. */
START_TEST(sockets_of_other_contexts_are_not_restricted)
{
    const int on = 1, patience_ms = PATIENCE_MS;
    char endpoint[BUS_ENDPOINT_BYTES_MAX], part[8];
    void *context = zmq_ctx_new();
    void *router = zmq_socket(context, ZMQ_ROUTER);
    void *dealer = zmq_socket(context, ZMQ_DEALER);

    bus_endpoint(address_of(0), PORT, endpoint);
    ck_assert_int_eq(zmq_setsockopt(router, ZMQ_CURVE_SERVER, &on, sizeof(on)), 0);
    ck_assert_int_eq(zmq_setsockopt(router, ZMQ_CURVE_SECRETKEY, sites[0].pair.secret, 32), 0);
    ck_assert_int_eq(zmq_setsockopt(router, ZMQ_RCVTIMEO, &patience_ms, sizeof(patience_ms)), 0);
    ck_assert_int_eq(zmq_bind(router, endpoint), 0);
    ck_assert_int_eq(zmq_setsockopt(dealer, ZMQ_ROUTING_ID, "a", 1), 0);
    ck_assert(bus_socket_secure(dealer, &sites[0].pair.public_key, &sites[1].pair));
    ck_assert_int_eq(zmq_connect(dealer, endpoint), 0);
    ck_assert_int_eq(zmq_send(dealer, "bb", 2, ZMQ_SNDMORE), 2);
    ck_assert_int_eq(zmq_send(dealer, "ccc", 3, 0), 3);
    for (int size = 1; size <= 3; size++)
        ck_assert_int_eq(zmq_recv(router, part, sizeof(part), 0), size);
    zmq_close(router);
    close_dealer(context, dealer);
}
END_TEST

UNIT_MAIN("bus connections", two_sites, close_bus, {
    tcase_add_test(timed, silent_connections_make_room_for_peers);
    tcase_add_test(tc, a_peer_holds_a_few_connections_only);
    tcase_add_test(tc, a_peers_unfinished_messages_are_cut_off_whatever_its_address);
    tcase_add_test(tc, a_quiet_bus_is_woken_by_a_connection_and_by_an_unfinished_message);
    tcase_add_test(tc, a_bus_wants_turns_while_a_peer_is_away);
    tcase_add_test(tc, a_frame_after_the_last_one_wakes_the_loop);
    tcase_add_loop_test(tc, a_part_or_a_command_ends_the_connection, 0, N_ELEMENTS(forbidden));
    tcase_add_test(tc, a_peer_that_answered_is_dialled_again);
    tcase_add_test(tc, a_handshake_with_an_identity_or_other_properties_fails);
    tcase_add_test(tc, a_server_with_a_false_key_ends_nobody);
    tcase_add_test(tc, a_server_without_any_key_gets_no_message);
    tcase_add_test(tc, sockets_of_other_contexts_are_not_restricted);
})
