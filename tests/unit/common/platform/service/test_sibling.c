/* A client of a local socket, while the service behind that socket ends and starts again. */
#include "common/platform/service/sibling.h"

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "tests/support/unit.h"

#include <stdlib.h>
#include <unistd.h>
#include <zmq.h>

static char dir[64], path[ADMIN_PATH_MAX + 1];
static void *context, *service_context, *service;
static struct loop *loop;
static struct sibling_client *sibling;
static unsigned n_received;

static void received(void *, struct span frame)
{
    ck_assert(span_eq(frame, log_text("answer")));
    n_received++;
}

static void start_service(void)
{
    char endpoint[ADMIN_PATH_MAX + 8];
    const int patience_ms = PATIENCE_MS;

    service_context = zmq_ctx_new();
    service = zmq_socket(service_context, ZMQ_ROUTER);
    (void)snprintf(endpoint, sizeof(endpoint), "ipc://%s", path);
    ck_assert_int_eq(zmq_setsockopt(service, ZMQ_RCVTIMEO, &patience_ms, sizeof(patience_ms)), 0);
    ck_assert_int_eq(zmq_bind(service, endpoint), 0);
}

/* Returns when all answers have left, and the connection is closed. */
static void stop_service(void)
{
    ck_assert_int_eq(zmq_close(service), 0);
    ck_assert_int_eq(zmq_ctx_term(service_context), 0);
}

static void answer_one(void)
{
    char route[256], question[16];
    const int size = zmq_recv(service, route, sizeof(route), 0);

    ck_assert_int_gt(size, 0);
    ck_assert_int_gt(zmq_recv(service, question, sizeof(question), 0), 0);
    ck_assert_int_eq(zmq_send(service, route, (size_t)size, ZMQ_SNDMORE), size);
    ck_assert_int_eq(zmq_send(service, "answer", 6, 0), 6);
}

static void turn_until_send_returns(bool expected)
{
    const uint64_t until_ms = clock_mono_ms() + PATIENCE_MS;

    while (sibling_send(sibling, log_text("question")) != expected) {
        ck_assert_uint_lt(clock_mono_ms(), until_ms);
        loop_turn(loop, 10);
    }
}

static void turn_until_received(unsigned n)
{
    for (int i = 0; i < PATIENCE_MS / 10 && n_received < n; i++)
        loop_turn(loop, 10);
    ck_assert_uint_eq(n_received, n);
}

static void opened(void)
{
    (void)snprintf(dir, sizeof(dir), "/tmp/test_sibling.XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(dir));
    ck_assert_int_eq(admin_path(dir, "apm2-x", path), APM_OK);
    loop_block_signals();
    loop = loop_new();
    context = zmq_ctx_new();
    n_received = 0;
    const struct sibling_config config = {.zmq = context,
                                          .loop = loop,
                                          .path = path,
                                          .keeps_last_frames = true,
                                          .reconnect_ms = 10,
                                          .received = received};
    ck_assert_int_eq(sibling_open(&config, &sibling), APM_OK);
}

static void closed(void)
{
    sibling_close(&sibling);
    loop_destroy(&loop);
    (void)zmq_ctx_term(context);
    (void)unlink(path);
    (void)rmdir(dir);
}

START_TEST(a_busy_client_gets_the_last_answer_of_a_service)
{
    start_service();
    turn_until_send_returns(true);
    answer_one();
    stop_service();
    (void)usleep(200000); /* libzmq's thread sees the end before the loop reads */
    turn_until_received(1);
}
END_TEST

START_TEST(sending_fails_while_the_service_is_away)
{
    for (unsigned i = 0; i < 2; i++) {
        turn_until_send_returns(false);
        start_service();
        turn_until_send_returns(true);
        answer_one();
        stop_service();
        turn_until_received(i + 1);
    }
    turn_until_send_returns(false);
}
END_TEST

UNIT_MAIN("sibling", opened, closed, {
    tcase_add_test(tc, a_busy_client_gets_the_last_answer_of_a_service);
    tcase_add_test(tc, sending_fails_while_the_service_is_away);
})
