/* client_listener: what clients get through to a node and back, on real sockets. */
#include "tests/support/raw_curve.h"
#include "tests/support/site.h"
#include "tests/support/unit.h"

#include <arpa/inet.h>
#include <dirent.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/platform/net/client_listener.h"
#include "common/platform/os/clock.h"
#include "common/platform/net/client_connection.h"

constexpr int PORT = 29196;

static struct client_listener *open_listener_at(const char *address)
{
    struct client_listener_config config = {.context = sites[0].context,
                                            .zap = sites[0].zap,
                                            .service = "consensus",
                                            .curve = sites[0].pair,
                                            .address = address,
                                            .port = PORT};
    struct client_listener *listener = nullptr;
    ck_assert_msg(client_listener_new(&config, &listener, &detail) == APM_OK, "%s", detail.text);
    return listener;
}

static struct client_listener *open_door(void)
{
    return open_listener_at(address_of(0));
}

static struct client_connection *open_client_to(const char *address)
{
    struct client_connection *client = nullptr;
    const struct client_target target = {address,           PORT,  &sites[0].pair.public_key,
                                         CLIENT_QUEUE_MANY, false, nullptr};
    ck_assert_int_eq(client_connection_new(sites[1].context, &target, &client), APM_OK);
    return client;
}

static struct client_connection *open_client(void)
{
    return open_client_to(address_of(0));
}

static void ask(struct client_connection *client, struct span body)
{
    zmq_pollitem_t item = {client_connection_socket(client), 0, ZMQ_POLLOUT, 0};
    ck_assert_int_eq(zmq_poll(&item, 1, PATIENCE_MS), 1);
    ck_assert_int_eq(client_connection_send(client, body), APM_OK);
}

static enum client_listener_got door_next(struct client_listener *listener,
                                          struct client_listener_message *ret_message,
                                          int timeout_ms)
{
    zmq_pollitem_t item = {client_listener_socket(listener), 0, ZMQ_POLLIN, 0};
    if (zmq_poll(&item, 1, timeout_ms) <= 0)
        return CLIENT_LISTENER_NOTHING;
    return client_listener_receive(listener, ret_message);
}

START_TEST(the_door_answers_any_key)
{
    struct client_listener *listener = open_door();
    struct client_connection *clients[] = {open_client(), open_client()};
    struct curve_key origins[2];
    for (unsigned i = 0; i < 2; i++) {
        struct client_listener_message message;
        ask(clients[i], text("question"));
        ck_assert_int_eq(door_next(listener, &message, PATIENCE_MS), CLIENT_LISTENER_MESSAGE);
        ck_assert(span_eq(message.body, text("question")));
        origins[i] = message.origin;
        ck_assert_int_eq(client_listener_send(listener, &message.route, text("answer")), APM_OK);
        client_listener_message_release(&message);

        zmq_pollitem_t item = {client_connection_socket(clients[i]), 0, ZMQ_POLLIN, 0};
        ck_assert_int_eq(zmq_poll(&item, 1, PATIENCE_MS), 1);
        zmq_msg_t frame;
        ck_assert(client_connection_receive(clients[i], &frame));
        ck_assert(span_eq(span_of(zmq_msg_data(&frame), zmq_msg_size(&frame)), text("answer")));
        zmq_msg_close(&frame);
        ck_assert(!client_connection_receive(clients[i], &frame));
    }
    ck_assert(!curve_key_eq(&origins[0], &origins[1]));
    client_connection_destroy(&clients[0]);
    client_connection_destroy(&clients[1]);
    client_listener_destroy(&listener);
}
END_TEST

static bool has_ipv6(void)
{
    const struct sockaddr_in6 own = {.sin6_family = AF_INET6, .sin6_addr = IN6ADDR_LOOPBACK_INIT};
    int fd = socket(AF_INET6, SOCK_STREAM, 0);
    bool has = fd >= 0 && bind(fd, (const struct sockaddr *)&own, sizeof(own)) == 0;
    if (fd >= 0)
        close(fd);
    return has;
}

static void must_be_reached(const char *address)
{
    struct client_listener *listener = open_listener_at(address);
    struct client_connection *client = open_client_to(address);
    struct client_listener_message message;
    uint64_t end_ms = clock_mono_ms() + PATIENCE_MS;
    /* Sending is what takes the name's address up when it is known. */
    while (client_connection_send(client, text("found")) != APM_OK) {
        ck_assert_msg(clock_mono_ms() < end_ms, "%s: not connected", address);
        usleep(10000);
    }
    ck_assert_int_eq(door_next(listener, &message, PATIENCE_MS), CLIENT_LISTENER_MESSAGE);
    client_listener_message_release(&message);
    client_connection_destroy(&client);
    client_listener_destroy(&listener);
}

START_TEST(names_and_both_families_are_reached)
{
    must_be_reached("localhost");
    if (has_ipv6())
        must_be_reached("::1");
}
END_TEST

START_TEST(a_client_of_a_name_that_is_not_known_may_go)
{
    /* The empty label makes the resolver fail without asking a name server. */
    struct client_connection *client = open_client_to("nobody..invalid");
    ck_assert_int_eq(client_connection_send(client, text("lost")), APM_ERR_BUSY);
    client_connection_destroy(&client); /* its look-up may still be under way */
}
END_TEST

START_TEST(an_answer_to_a_client_that_went_is_said)
{
    struct client_listener *listener = open_door();
    struct client_connection *client = open_client();
    struct client_listener_message message;
    ask(client, text("and off"));
    ck_assert_int_eq(door_next(listener, &message, PATIENCE_MS), CLIENT_LISTENER_MESSAGE);
    struct client_listener_route route = message.route;
    client_listener_message_release(&message);
    client_connection_destroy(&client);
    enum apm_err err = APM_OK;
    for (int i = 0; i < PATIENCE_MS / 20 && err != APM_ERR_NOT_FOUND; i++) {
        usleep(20000);
        ck_assert_int_eq(door_next(listener, &message, 0), CLIENT_LISTENER_NOTHING);
        err = client_listener_send(listener, &route, text("where are you"));
    }
    ck_assert_int_eq(err, APM_ERR_NOT_FOUND);
    client_listener_destroy(&listener);
}
END_TEST

START_TEST(the_doors_garbage_costs_its_sender_only)
{
    struct client_listener *listener = open_door();
    struct client_connection *client = open_client();
    void *context = zmq_ctx_new();
    struct curve_pair pair;
    curve_pair_new(&pair);
    void *plain = dealer_to(context, PORT, nullptr);
    void *crooked = dealer_to(context, PORT, &pair);
    void *fat = dealer_to(context, PORT, &pair);
    uint8_t *large = calloc(1, CLIENT_LISTENER_FRAME_BYTES_MAX + 1);
    zmq_send(plain, "plain", 5, ZMQ_DONTWAIT); /* once it is refused, it would wait for ever */
    zmq_send(fat, large, CLIENT_LISTENER_FRAME_BYTES_MAX + 1, 0);
    zmq_send(crooked, "a", 1, ZMQ_SNDMORE);
    zmq_send(crooked, "b", 1, 0);
    int fd = tcp_to(PORT);
    (void)send(fd, "GET / HTTP/1.0\r\n\r\n", 18, MSG_NOSIGNAL);

    struct client_listener_message message;
    ck_assert_int_eq(door_next(listener, &message, SILENCE_MS), CLIENT_LISTENER_NOTHING);
    ask(client, span_of(large, CLIENT_LISTENER_FRAME_BYTES_MAX));
    ck_assert_int_eq(door_next(listener, &message, PATIENCE_MS), CLIENT_LISTENER_MESSAGE);
    ck_assert_uint_eq(message.body.size, CLIENT_LISTENER_FRAME_BYTES_MAX);
    client_listener_message_release(&message);

    close(fd);
    free(large);
    zmq_close(plain);
    zmq_close(fat);
    close_dealer(context, crooked);
    client_connection_destroy(&client);
    client_listener_destroy(&listener);
}
END_TEST

/* While the listener turns and takes complete messages. */
static unsigned turn_for(struct client_listener *listener, uint64_t ms)
{
    struct client_listener_message message;
    unsigned n_cut = 0;
    for (uint64_t end_ms = clock_mono_ms() + ms; clock_mono_ms() < end_ms; usleep(5000)) {
        if (door_next(listener, &message, 0) == CLIENT_LISTENER_MESSAGE)
            client_listener_message_release(&message);
        n_cut += client_listener_turn(listener, clock_mono_ms());
    }
    return n_cut;
}

/* Turns until the listener has cut at least this many connections, and returns how many. */
static unsigned await_cuts(struct client_listener *listener, unsigned n)
{
    unsigned n_cut = 0;
    for (int i = 0; i < PATIENCE_MS / 20 && n_cut < n; i++)
        n_cut += turn_for(listener, 20);
    ck_assert_uint_ge(n_cut, n);
    return n_cut;
}

static void must_serve(struct client_listener *listener, struct client_connection *client)
{
    struct client_listener_message message;
    ask(client, text("still there"));
    ck_assert_int_eq(door_next(listener, &message, PATIENCE_MS), CLIENT_LISTENER_MESSAGE);
    ck_assert(span_eq(message.body, text("still there")));
    ck_assert(client_listener_admit(listener, &message.route, 1, false));
    client_listener_message_release(&message);
}

/* A MiB of it, on a new connection. */
static int begin_message(void)
{
    struct raw_curve curve;

    ck_assert(raw_curve_connect(tcp_to(PORT), sites[0].pair.public_key.b, &curve));
    ck_assert(raw_curve_begin(&curve, MIB));
    return curve.fd;
}

START_TEST(a_message_without_end_is_cut_off)
{
    struct client_listener *listener = open_door();
    struct client_connection *client = open_client();
    must_serve(listener, client);

    uint64_t sent_bytes = 0;
    unsigned n_cut = 0;
    for (; n_cut == 0 && sent_bytes < 2ull * CLIENT_LISTENER_WAITING_BYTES_MAX; sent_bytes += MIB) {
        (void)begin_message();
        n_cut += turn_for(listener, 80);
    }
    (void)await_cuts(listener, n_cut == 0);
    ck_assert_uint_gt(sent_bytes, CLIENT_LISTENER_WAITING_BYTES_MAX / 2);
    must_serve(listener, client);
    client_connection_destroy(&client);
    client_listener_destroy(&listener);
}
END_TEST

START_TEST(messages_that_are_taken_are_not_counted)
{
    struct client_listener *listener = open_door();
    struct raw_curve curve;
    static uint8_t part[1024 * 1024];
    int fd = tcp_to(PORT);
    ck_assert(raw_curve_connect(fd, sites[0].pair.public_key.b, &curve));
    for (unsigned i = 0; i < 2 * CLIENT_LISTENER_WAITING_BYTES_MAX / sizeof(part); i++) {
        struct client_listener_message message;
        ck_assert(raw_curve_send(&curve, span_of(part, sizeof(part)), (struct raw_flags){0}));
        ck_assert_int_eq(door_next(listener, &message, PATIENCE_MS), CLIENT_LISTENER_MESSAGE);
        ck_assert_uint_eq(message.body.size, sizeof(part));
        client_listener_message_release(&message);
        ck_assert_uint_eq(client_listener_turn(listener, clock_mono_ms()), 0);
    }
    close(fd);
    client_listener_destroy(&listener);
}
END_TEST

START_TEST(a_whole_message_hides_no_unfinished_one)
{
    struct client_listener *listener = open_door();
    struct client_listener_message message;
    struct raw_curve curve;
    unsigned n_cut = 0;
    for (unsigned i = 0; n_cut == 0 && i < 2 * CLIENT_LISTENER_WAITING_BYTES_MAX / MIB; i++) {
        ck_assert(raw_curve_connect(tcp_to(PORT), sites[0].pair.public_key.b, &curve));
        n_cut += turn_for(listener, 30);
        ck_assert(raw_curve_send(&curve, text("x"), (struct raw_flags){0}) &&
                  raw_curve_begin(&curve, MIB));
        ck_assert_int_eq(door_next(listener, &message, PATIENCE_MS), CLIENT_LISTENER_MESSAGE);
        client_listener_message_release(&message);
        ck_assert_int_eq(client_listener_receive(listener, &message), CLIENT_LISTENER_NOTHING);
    }
    (void)await_cuts(listener, n_cut == 0);
    client_listener_destroy(&listener);
}
END_TEST

START_TEST(who_hangs_up_in_a_message_leaves_no_backlog)
{
    struct client_listener *listener = open_door();
    const int fds[] = {begin_message(), begin_message(), begin_message()};
    ck_assert_uint_eq(turn_for(listener, 200), 0);
    for (size_t i = 0; i < N_ELEMENTS(fds); i++)
        close(fds[i]);
    ck_assert_uint_eq(turn_for(listener, 200), 0);
    for (int i = 0; i < PATIENCE_MS / 20 && client_listener_has_backlog(listener); i++)
        ck_assert_uint_eq(turn_for(listener, 20), 0);
    ck_assert(!client_listener_has_backlog(listener));
    client_listener_destroy(&listener);
}
END_TEST

static void raise_files(void)
{
    struct rlimit files; /* both ends are ours */
    ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &files), 0);
    files.rlim_cur = files.rlim_max;
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &files), 0);
}

static unsigned count_descriptors(void)
{
    DIR *folder = opendir("/proc/self/fd");
    unsigned n = 0;

    ck_assert_ptr_nonnull(folder);
    while (readdir(folder) != nullptr)
        n++;
    (void)closedir(folder);
    return n;
}

START_TEST(connections_beyond_the_bound_are_shut_and_the_rest_stay)
{
    struct client_listener *listener = open_door();
    struct client_connection *client = open_client();
    must_serve(listener, client);
    static int fds[CLIENT_LISTENER_HELD(CLIENT_LISTENER_ADMITTED_DEFAULT) + 20];
    raise_files();
    const unsigned n_open = count_descriptors();
    unsigned n_cut = 0;
    for (size_t i = 0; i < N_ELEMENTS(fds); i++) {
        fds[i] = tcp_to(PORT);
        n_cut += i % 32 == 0 ? turn_for(listener, 1) : 0;
    }
    for (int i = 0; i < PATIENCE_MS / 100 && n_cut < 21; i++)
        n_cut += turn_for(listener, 100);
    ck_assert_uint_eq(n_cut, 21); /* the client is one of those that stay */
    must_serve(listener, client);
    for (size_t i = 0; i < N_ELEMENTS(fds); i++)
        close(fds[i]);

    /* Their places are free again, once libzmq has closed its ends too. */
    while (count_descriptors() > n_open)
        ck_assert_uint_eq(turn_for(listener, 20), 0);
    ck_assert_uint_eq(turn_for(listener, 500), 0);
    for (size_t i = 0; i < 100; i++)
        fds[i] = tcp_to(PORT);
    ck_assert_uint_eq(turn_for(listener, 500), 0);
    for (size_t i = 0; i < 100; i++)
        close(fds[i]);
    client_connection_destroy(&client);
    client_listener_destroy(&listener);
}
END_TEST

/* One stranger with many keys takes all places, and every one of them has said something. */
START_TEST(talkers_make_room_for_a_newcomer)
{
    static struct client_connection
        *talkers[CLIENT_LISTENER_HELD(CLIENT_LISTENER_ADMITTED_DEFAULT)];
    struct client_listener *listener = open_door();
    struct client_listener_message message;
    raise_files();
    for (size_t i = 0; i < N_ELEMENTS(talkers); i++) {
        talkers[i] = open_client();
        ask(talkers[i], text("x"));
        ck_assert_int_eq(door_next(listener, &message, PATIENCE_MS), CLIENT_LISTENER_MESSAGE);
        client_listener_message_release(&message);
        (void)client_listener_turn(listener, clock_mono_ms());
    }
    ck_assert_uint_eq(turn_for(listener, 300), 0);

    struct client_connection *newcomer = open_client();
    ask(newcomer, text("hello"));
    ck_assert_int_eq(door_next(listener, &message, PATIENCE_MS), CLIENT_LISTENER_MESSAGE);
    struct client_listener_route route = message.route;
    client_listener_message_release(&message);
    (void)await_cuts(listener, 1);
    ck_assert_int_eq(client_listener_send(listener, &route, text("welcome")), APM_OK);

    for (size_t i = 0; i < N_ELEMENTS(talkers); i++)
        client_connection_destroy(&talkers[i]);
    client_connection_destroy(&newcomer);
    client_listener_destroy(&listener);
}
END_TEST

/* A slow machine makes fewer attempts. Without pauses there are twenty. */
START_TEST(a_rejected_client_comes_back_less_often)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(PORT)};
    const struct client_target target = {address_of(0),     PORT, &sites[0].pair.public_key,
                                         CLIENT_QUEUE_MANY, true, nullptr};
    struct client_connection *client = nullptr;
    const int server = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0), yes = 1;
    unsigned n_attempts = 0;

    ck_assert_int_eq(inet_pton(AF_INET, target.address, &address.sin_addr), 1);
    ck_assert_int_eq(setsockopt(server, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof(yes)), 0);
    ck_assert_int_eq(bind(server, (struct sockaddr *)&address, sizeof(address)), 0);
    ck_assert_int_eq(listen(server, 8), 0);
    ck_assert_int_eq(client_connection_new(sites[1].context, &target, &client), APM_OK);
    for (uint64_t end_ms = clock_mono_ms() + 3000; clock_mono_ms() < end_ms || n_attempts < 3;) {
        int fd = accept(server, nullptr, nullptr);
        n_attempts += fd >= 0 && close(fd) == 0;
        usleep(10000);
        (void)client_connection_status(client);
    }
    ck_assert_uint_le(n_attempts, 12);
    client_connection_destroy(&client);
    close(server);
}
END_TEST

UNIT_MAIN("door", two_sites, close_sites, {
    tcase_add_test(tc, the_door_answers_any_key);
    tcase_add_test(tc, names_and_both_families_are_reached);
    tcase_add_test(tc, a_client_of_a_name_that_is_not_known_may_go);
    tcase_add_test(tc, an_answer_to_a_client_that_went_is_said);
    tcase_add_test(tc, the_doors_garbage_costs_its_sender_only);
    tcase_add_test(tc, a_message_without_end_is_cut_off);
    tcase_add_test(tc, messages_that_are_taken_are_not_counted);
    tcase_add_test(tc, a_whole_message_hides_no_unfinished_one);
    tcase_add_test(tc, who_hangs_up_in_a_message_leaves_no_backlog);
    tcase_add_test(tc, connections_beyond_the_bound_are_shut_and_the_rest_stay);
    tcase_add_test(tc, a_rejected_client_comes_back_less_often);
    tcase_add_test(tc, talkers_make_room_for_a_newcomer);
})
