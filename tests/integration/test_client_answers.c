/* client_listener: how much is kept for clients that do not read, on real sockets. */
#include "tests/support/raw_curve.h"
#include "tests/support/site.h"
#include "tests/support/unit.h"

#include <unistd.h>

#include "common/platform/net/client_listener.h"
#include "common/platform/os/clock.h"

constexpr int PORT = 29195;
constexpr unsigned DEAF = 14;
constexpr int RECEIVE_BUFFER_BYTES = 4096;
/* What the checks come late by, and what the receivers' kernels take. */
#define SLACK_BYTES (4u * MIB)

static const size_t answer_sizes[] = {200, 15 * KIB, MIB};
static uint8_t answer[MIB];
static struct client_listener *listener;

struct asker {
    int fd;
    struct client_listener_route route;
    uint64_t given_bytes;
};

static void open_listener(void)
{
    two_sites();
    struct client_listener_config config = {.context = sites[0].context,
                                            .zap = sites[0].zap,
                                            .service = "consensus",
                                            .curve = sites[0].pair,
                                            .address = address_of(0),
                                            .port = PORT};
    ck_assert_msg(client_listener_new(&config, &listener, &detail) == APM_OK, "%s", detail.text);
}

static void close_listener(void)
{
    client_listener_destroy(&listener);
    close_sites();
}

static struct client_listener_route next_route(void)
{
    zmq_pollitem_t item = {client_listener_socket(listener), 0, ZMQ_POLLIN, 0};
    struct client_listener_message message;

    ck_assert_int_eq(zmq_poll(&item, 1, PATIENCE_MS), 1);
    ck_assert_int_eq(client_listener_receive(listener, &message), CLIENT_LISTENER_MESSAGE);
    struct client_listener_route route = message.route;
    client_listener_message_release(&message);
    return route;
}

static struct asker connect_deaf(void)
{
    int fd = tcp_to(PORT), room = RECEIVE_BUFFER_BYTES;
    struct raw_curve curve;

    ck_assert_int_eq(setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &room, sizeof(room)), 0);
    ck_assert(raw_curve_connect(fd, sites[0].pair.public_key.b, &curve));
    ck_assert(raw_curve_send(&curve, span_of("question", 8), (struct raw_flags){0}));
    return (struct asker){.fd = fd, .route = next_route()};
}

static void give(struct asker *asker, size_t size, uint64_t bytes)
{
    for (uint64_t end = asker->given_bytes + bytes; asker->given_bytes < end;) {
        if (client_listener_send(listener, &asker->route, span_of(answer, size)) != APM_OK)
            break;
        asker->given_bytes += size;
    }
    (void)client_listener_turn(listener, clock_mono_ms());
}

static bool was_reset(const struct asker *asker)
{
    zmq_pollitem_t item = {nullptr, asker->fd, ZMQ_POLLERR, 0};

    return zmq_poll(&item, 1, 0) > 0;
}

START_TEST(one_deaf_client_gets_no_more_than_its_part)
{
    struct asker deaf = connect_deaf();

    give(&deaf, MIB, 64 * MIB);
    ck_assert_uint_ge(deaf.given_bytes, CLIENT_LISTENER_UNREAD_OF_ONE_MAX);
    ck_assert_uint_lt(deaf.given_bytes, CLIENT_LISTENER_UNREAD_OF_ONE_MAX + SLACK_BYTES);
    ck_assert(!was_reset(&deaf));

    struct asker other = connect_deaf();
    zmq_pollitem_t answered = {nullptr, other.fd, ZMQ_POLLIN, 0};
    give(&other, 200, 200);
    ck_assert_uint_eq(other.given_bytes, 200);
    ck_assert_int_eq(zmq_poll(&answered, 1, PATIENCE_MS), 1);
    close(other.fd);
    close(deaf.fd);
}
END_TEST

START_TEST(many_deaf_clients_share_one_limit_whatever_the_size_of_the_answers)
{
    struct asker deaf[DEAF];
    uint64_t kept_bytes = 0;

    for (uint32_t i = 0; i < DEAF; i++) {
        deaf[i] = connect_deaf();
        give(&deaf[i], answer_sizes[_i], 2 * MIB);
    }
    for (uint32_t i = 0; i < DEAF; i++) {
        kept_bytes += was_reset(&deaf[i]) ? 0 : deaf[i].given_bytes;
        close(deaf[i].fd);
    }
    ck_assert_uint_gt(kept_bytes, CLIENT_LISTENER_WAITING_BYTES_MAX / 2);
    ck_assert_uint_lt(kept_bytes, CLIENT_LISTENER_WAITING_BYTES_MAX + SLACK_BYTES);
}
END_TEST

START_TEST(the_deaf_go_before_one_who_has_just_got_more)
{
    struct asker deaf[DEAF];

    for (uint32_t i = 0; i < DEAF; i++) {
        deaf[i] = connect_deaf();
        give(&deaf[i], 15 * KIB, 3 * MIB / 2);
    }
    usleep(50 * 1000);
    (void)client_listener_turn(listener, clock_mono_ms());
    struct asker reader = connect_deaf();
    give(&reader, MIB, 4 * MIB);
    ck_assert_uint_eq(reader.given_bytes, 4 * MIB);
    ck_assert(!was_reset(&reader));
    ck_assert(was_reset(&deaf[0]));
    close(reader.fd);
    for (uint32_t i = 0; i < DEAF; i++)
        close(deaf[i].fd);
}
END_TEST

UNIT_MAIN("client_answers", open_listener, close_listener, {
    tcase_add_test(tc, one_deaf_client_gets_no_more_than_its_part);
    tcase_add_loop_test(tc, many_deaf_clients_share_one_limit_whatever_the_size_of_the_answers, 0,
                        (int)N_ELEMENTS(answer_sizes));
    tcase_add_test(timed, the_deaf_go_before_one_who_has_just_got_more);
})
