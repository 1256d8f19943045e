#include "common/platform/service/admin_ask.h"

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/wire/wire.h"

#include <errno.h>
#include <limits.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
#include <zmq.h>

#define REQUEST 1u /* one question per connection */
#define MONITOR "inproc://monitor"

/* ZeroMQ would wait for a listener to appear, so ask the kernel whether there is one. */
enum apm_err admin_probe(const char *path)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    (void)snprintf(address.sun_path, sizeof(address.sun_path), "%s", path);
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return APM_ERR_IO;
    }
    enum apm_err err = APM_OK;
    if (connect(fd, (const struct sockaddr *)&address, sizeof(address)) != 0) {
        bool is_denied = errno == EACCES || errno == EPERM;
        bool is_full = errno == EAGAIN; /* it listens but does not accept yet */
        err = is_denied ? APM_ERR_DENIED : is_full ? APM_OK : APM_ERR_UNREACHABLE;
    }
    close(fd);
    return err;
}

enum apm_err admin_err_named(struct span name)
{
    for (enum apm_err err = APM_OK; err < APM_ERR_END; err++) {
        if (span_eq(log_text(apm_err_name(err)), name)) {
            return err;
        }
    }
    return APM_ERR_FAILED; /* a newer service's error */
}

static void set_wait(void *socket, int option, uint64_t wait_ms)
{
    int wait = wait_ms > INT_MAX ? INT_MAX : (int)wait_ms;
    int failed = zmq_setsockopt(socket, option, &wait, sizeof(wait));
    MUST(failed == 0);
}

/* Keeps the socket from connecting a second time. The monitor becomes readable when the first
 * connection has failed or ended. NULL: no descriptors are left. */
static void *monitor_new(void *context, void *socket)
{
    const int never = -1;
    int failed = zmq_setsockopt(socket, ZMQ_RECONNECT_IVL, &never, sizeof(never));
    MUST(failed == 0);
    if (zmq_socket_monitor(socket, MONITOR, ZMQ_EVENT_CLOSED | ZMQ_EVENT_DISCONNECTED) != 0) {
        return NULL;
    }
    void *monitor = zmq_socket(context, ZMQ_PAIR);
    if (monitor != NULL) {
        failed = zmq_connect(monitor, MONITOR);
        MUST(failed == 0);
    }
    return monitor;
}

/* The first message of the id that is waited for; others are not for us. `monitor` may be NULL. */
static enum apm_err receive(void *socket, void *monitor, uint64_t deadline_ms, enum wire_id id,
                            struct buf *ret_frame)
{
    for (;;) {
        uint64_t now_ms = clock_mono_ms();
        if (now_ms >= deadline_ms) {
            return APM_ERR_TIMED_OUT;
        }
        zmq_pollitem_t items[] = {{.socket = socket, .events = ZMQ_POLLIN},
                                  {.socket = monitor, .events = ZMQ_POLLIN}};
        uint64_t wait_ms = deadline_ms - now_ms;
        (void)zmq_poll(items, monitor != NULL ? 2 : 1, wait_ms > INT_MAX ? INT_MAX : (long)wait_ms);
        if (items[0].revents == 0 && items[1].revents != 0) {
            return APM_ERR_CLOSED;
        }
        zmq_msg_t frame;
        zmq_msg_init(&frame);
        struct wire_message message;
        bool is_reply =
            zmq_msg_recv(&frame, socket, ZMQ_DONTWAIT) >= 0 &&
            wire_decode(span_of(zmq_msg_data(&frame), zmq_msg_size(&frame)), &message) == WIRE_OK &&
            message.id == id;
        bool fits = !is_reply || buf_append(ret_frame, zmq_msg_data(&frame), zmq_msg_size(&frame));
        zmq_msg_close(&frame);
        if (is_reply) {
            return fits ? APM_OK : APM_ERR_TOO_LARGE;
        }
    }
}

static enum apm_err exchange_over(void *socket, void *monitor, const char *path,
                                  const struct admin_exchange *exchange, struct buf *ret_frame)
{
    char endpoint[ADMIN_PATH_MAX + 8];
    (void)snprintf(endpoint, sizeof(endpoint), "ipc://%s", path);
    set_wait(socket, ZMQ_LINGER, 0);
    set_wait(socket, ZMQ_SNDTIMEO, exchange->timeout_ms);
    if (zmq_connect(socket, endpoint) != 0) {
        return APM_ERR_UNREACHABLE;
    }
    uint64_t deadline_ms = clock_mono_ms() + exchange->timeout_ms;
    int flags = monitor != NULL ? ZMQ_DONTWAIT : 0; /* only an ended connection has no room */
    if (zmq_send(socket, exchange->frame.data, exchange->frame.size, flags) < 0) {
        return monitor != NULL ? APM_ERR_CLOSED : APM_ERR_TIMED_OUT;
    }
    return receive(socket, monitor, deadline_ms, exchange->reply, ret_frame);
}

static enum apm_err connect_and_exchange(const struct admin_exchange *exchange, bool is_once,
                                         struct buf *ret_frame)
{
    char path[ADMIN_PATH_MAX + 1];
    enum apm_err err = admin_path(exchange->run_dir, exchange->service, path);
    if (err == APM_OK) {
        err = admin_probe(path);
    }
    if (err != APM_OK) {
        return err;
    }
    void *context = zmq_ctx_new();
    void *socket = context == NULL ? NULL : zmq_socket(context, ZMQ_DEALER);
    void *monitor = socket != NULL && is_once ? monitor_new(context, socket) : NULL;
    err = APM_ERR_IO; /* no descriptors left */
    if (socket != NULL && (monitor != NULL || !is_once)) {
        err = exchange_over(socket, monitor, path, exchange, ret_frame);
    }
    if (monitor != NULL) {
        (void)zmq_socket_monitor(socket, NULL, 0); /* or libzmq would wait to tell a closed one */
        zmq_close(monitor);
    }
    if (socket != NULL) {
        zmq_close(socket);
    }
    if (context != NULL) {
        zmq_ctx_term(context);
    }
    return err;
}

enum apm_err admin_exchange(const struct admin_exchange *exchange, struct buf *ret_frame)
{
    return connect_and_exchange(exchange, false, ret_frame);
}

enum apm_err admin_exchange_once(const struct admin_exchange *exchange, struct buf *ret_frame)
{
    return connect_and_exchange(exchange, true, ret_frame);
}

enum apm_err admin_ask(const struct admin_question *question, struct buf *ret_body)
{
    const struct wire_query query = {.request = REQUEST,
                                     .verb = log_text(question->verb),
                                     .args = log_text(question->args_json)};
    size_t max = wire_encoded_max(WIRE_query, &query);
    uint8_t *out = mem_new(max, 1);
    size_t size = wire_encode(WIRE_query, &query, out, max);
    const struct admin_exchange exchange = {question->run_dir, question->service,
                                            span_of(out, size), WIRE_answer, question->timeout_ms};
    struct buf frame;
    buf_init(&frame, JSON_BYTES_MAX + 4u * KIB);
    enum apm_err err = size == 0 ? APM_ERR_TOO_LARGE : admin_exchange(&exchange, &frame);
    struct wire_answer answer;
    if (err == APM_OK && wire_decode_as(WIRE_answer, buf_span(&frame), &answer) == WIRE_OK) {
        err = admin_err_named(answer.error);
        err = buf_append_span(ret_body, answer.body) ? err : APM_ERR_TOO_LARGE;
    }
    buf_release(&frame);
    free(out);
    return err;
}
