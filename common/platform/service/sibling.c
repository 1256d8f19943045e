#include "common/platform/service/sibling.h"
#include "common/platform/service/admin_view.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
#include <zmq.h>

#include "common/platform/net/bus_socket.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/descriptors.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

constexpr unsigned FRAMES_PER_TURN = 64;
#define MONITOR "inproc://monitor"

struct sibling_client {
    struct sibling_config config;
    void *socket;        /* nullptr: `received` has closed the sibling, and on_readable frees it */
    bool is_socket_used; /* for the loop */
    bool is_receiving;
    /* Only with keeps_last_frames. ZMQ_IMMEDIATE would make sending fail without a connection, but
     * it also discards the unread frames of one that has ended. A monitor takes its place. */
    void *monitor;
    bool is_monitor_used;
    bool is_connected;
};

static void set_option(void *socket, int option, uint64_t value)
{
    int bounded = value > INT_MAX ? INT_MAX : (int)value;
    int failed = zmq_setsockopt(socket, option, &bounded, sizeof(bounded));
    MUST(failed == 0);
}

static bool connect_to(void *socket, const char *path)
{
    char endpoint[ADMIN_PATH_MAX + 8];

    (void)snprintf(endpoint, sizeof(endpoint), "ipc://%s", path);
    set_option(socket, ZMQ_LINGER, 0);
    return zmq_connect(socket, endpoint) == 0;
}

/* ---- in a loop ---- */

static bool deliver_one(const struct sibling_client *sibling)
{
    zmq_msg_t frame;

    (void)zmq_msg_init(&frame);
    bool is_there = zmq_msg_recv(&frame, sibling->socket, ZMQ_DONTWAIT) >= 0;
    if (is_there && !zmq_msg_more(&frame))
        sibling->config.received(sibling->config.arg,
                                 span_of(zmq_msg_data(&frame), zmq_msg_size(&frame)));
    (void)zmq_msg_close(&frame);
    return is_there;
}

static bool on_readable(void *arg, short)
{
    struct sibling_client *sibling = arg;
    uint32_t n = 0;

    sibling->is_receiving = true;
    while (n < FRAMES_PER_TURN && sibling->socket != nullptr && deliver_one(sibling))
        n++;
    sibling->is_receiving = false;
    if (sibling->socket == nullptr)
        free(sibling);
    return false; /* the loop reports frames that stay in the socket */
}

static bool on_event(void *arg, short)
{
    struct sibling_client *sibling = arg;
    uint16_t event = 0;
    int fd = -1;

    while (bus_socket_next_event(sibling->monitor, &event, &fd))
        sibling->is_connected = event == ZMQ_EVENT_HANDSHAKE_SUCCEEDED;
    return false;
}

static bool add_monitor(struct sibling_client *sibling)
{
    sibling->monitor = bus_socket_monitor(sibling->config.zmq, sibling->socket,
                                          ZMQ_EVENT_HANDSHAKE_SUCCEEDED | ZMQ_EVENT_DISCONNECTED);
    if (sibling->monitor != nullptr)
        loop_add_socket(sibling->config.loop, sibling->monitor, &sibling->is_monitor_used,
                        (struct loop_fn){on_event, sibling});
    return sibling->monitor != nullptr;
}

static void configure(void *socket, const struct sibling_config *config)
{
    const int64_t frame_max = ADMIN_FRAME_BYTES_MAX;
    int failed = zmq_setsockopt(socket, ZMQ_MAXMSGSIZE, &frame_max, sizeof(frame_max));

    MUST(failed == 0 && config->reconnect_ms > 0);
    MUST(!config->queues_unconnected || !config->keeps_last_frames);
    set_option(socket, ZMQ_IMMEDIATE, !config->queues_unconnected && !config->keeps_last_frames);
    set_option(socket, ZMQ_RECONNECT_IVL, config->reconnect_ms);
    set_option(socket, ZMQ_RECONNECT_IVL_MAX, config->reconnect_max_ms);
    if (config->queue_max > 0)
        set_option(socket, ZMQ_SNDHWM, config->queue_max);
}

enum apm_err sibling_open(const struct sibling_config *config, struct sibling_client **ret_sibling)
{
    void *socket = zmq_socket(config->zmq, ZMQ_DEALER);

    if (socket == nullptr)
        return APM_ERR_NO_DESCRIPTORS;
    configure(socket, config);
    struct sibling_client *sibling = mem_new(1, sizeof(*sibling));
    *sibling = (struct sibling_client){.config = *config, .socket = socket};
    loop_add_socket(config->loop, socket, &sibling->is_socket_used,
                    (struct loop_fn){on_readable, sibling});
    if (config->keeps_last_frames && !add_monitor(sibling)) {
        sibling_close(&sibling);
        return APM_ERR_NO_DESCRIPTORS;
    }
    if (!connect_to(socket, config->path)) {
        sibling_close(&sibling);
        return APM_ERR_CONFIG;
    }
    *ret_sibling = sibling;
    return APM_OK;
}

void sibling_close(struct sibling_client **sibling)
{
    struct sibling_client *self = *sibling;

    if (self == nullptr)
        return;
    if (self->monitor != nullptr) {
        loop_remove_socket(self->config.loop, self->monitor);
        bus_socket_monitor_end(self->socket, self->monitor);
    }
    loop_remove_socket(self->config.loop, self->socket);
    (void)zmq_close(self->socket);
    self->socket = nullptr;
    if (!self->is_receiving)
        free(self);
    *sibling = nullptr;
}

bool sibling_send(struct sibling_client *sibling, struct span frame)
{
    if (sibling->monitor != nullptr && !sibling->is_connected)
        return false;
    sibling->is_socket_used = true;
    return zmq_send(sibling->socket, frame.data, frame.size, ZMQ_DONTWAIT) >= 0;
}

/* ---- without a loop ---- */

/* ZeroMQ would wait for a listener to appear, so ask the kernel whether there is one. */
enum apm_err sibling_probe(const char *path)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    (void)snprintf(address.sun_path, sizeof(address.sun_path), "%s", path);
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return err_of_errno(errno);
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

/* Keeps the socket from connecting a second time. The monitor becomes readable when the first
 * connection has failed or ended. nullptr: no descriptors are left. */
static void *monitor_new(void *context, void *socket)
{
    const int never = -1;
    int failed = zmq_setsockopt(socket, ZMQ_RECONNECT_IVL, &never, sizeof(never));
    MUST(failed == 0);
    if (zmq_socket_monitor(socket, MONITOR, ZMQ_EVENT_CLOSED | ZMQ_EVENT_DISCONNECTED) != 0) {
        return nullptr;
    }
    void *monitor = zmq_socket(context, ZMQ_PAIR);
    if (monitor != nullptr) {
        failed = zmq_connect(monitor, MONITOR);
        MUST(failed == 0);
    }
    return monitor;
}

/* The first message of the id that is waited for; others are not for us. `monitor` may be nullptr.
 */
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
        (void)zmq_poll(items, monitor != nullptr ? 2 : 1,
                       wait_ms > INT_MAX ? INT_MAX : (long)wait_ms);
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
    set_option(socket, ZMQ_SNDTIMEO, exchange->timeout_ms);
    if (!connect_to(socket, path)) {
        return APM_ERR_UNREACHABLE;
    }
    uint64_t deadline_ms = clock_mono_ms() + exchange->timeout_ms;
    int flags = monitor != nullptr ? ZMQ_DONTWAIT : 0; /* only an ended connection has no room */
    if (zmq_send(socket, exchange->frame.data, exchange->frame.size, flags) < 0) {
        return monitor != nullptr ? APM_ERR_CLOSED : APM_ERR_TIMED_OUT;
    }
    return receive(socket, monitor, deadline_ms, exchange->reply, ret_frame);
}

/* A user who may not open the service's socket may still be in its group. */
static enum apm_err choose_path(const struct admin_exchange *exchange,
                                char ret_path[ADMIN_PATH_MAX + 1])
{
    struct wire_message message;
    enum apm_err err = admin_path(exchange->run_dir, exchange->service, ret_path);

    if (err == APM_OK)
        err = sibling_probe(ret_path);
    if (err != APM_ERR_DENIED || wire_decode(exchange->frame, &message) != WIRE_OK ||
        !admin_view_allows(exchange->service, &message))
        return err;
    admin_view_path(ret_path);
    return sibling_probe(ret_path);
}

/* libzmq aborts if it cannot open the pollers of a context's threads. An exchange needs half as
 * many; the rest is for what other threads open meanwhile. */
constexpr unsigned EXCHANGE_DESCRIPTORS = 18;

enum apm_err sibling_exchange(const struct admin_exchange *exchange, bool is_once,
                              struct buf *ret_frame)
{
    char path[ADMIN_PATH_MAX + 1];
    enum apm_err err = choose_path(exchange, path);
    if (err != APM_OK) {
        return err;
    }
    void *context = descriptors_are_free(EXCHANGE_DESCRIPTORS) ? zmq_ctx_new() : nullptr;
    void *socket = context == nullptr ? nullptr : zmq_socket(context, ZMQ_DEALER);
    void *monitor = socket != nullptr && is_once ? monitor_new(context, socket) : nullptr;
    err = APM_ERR_NO_DESCRIPTORS;
    if (socket != nullptr && (monitor != nullptr || !is_once)) {
        err = exchange_over(socket, monitor, path, exchange, ret_frame);
    }
    if (monitor != nullptr) {
        (void)zmq_socket_monitor(socket, nullptr,
                                 0); /* or libzmq would wait to tell a closed one */
        zmq_close(monitor);
    }
    if (socket != nullptr) {
        zmq_close(socket);
    }
    if (context != nullptr) {
        zmq_ctx_term(context);
    }
    return err;
}
