#include "services/libapm2/base/io.h"

#include <sodium.h>
#include <stdlib.h>

#include "common/platform/net/zmq_hooks.h"
#include "common/platform/os/blocking_call.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

constexpr int GREETING_MS = 3000;

struct io_socket {
    struct client_connection *connection;
    zmq_msg_t frame;
    bool has_frame;
    bool awaits_room;
    /* Each look at a socket is a system call. While it is drained, its descriptor tells of anything
     * new. Other uses of the socket may take that news off the descriptor. */
    bool is_drained;
    bool is_woken; /* its descriptor has told of something new since it was drained */
    bool is_up;
    bool is_polled; /* its owner calls io_wait whenever it finds nothing */
};

uint64_t io_now_ms(void)
{
    return clock_boot_ms();
}

uint64_t io_now_us(void)
{
    return clock_mono_us();
}

uint64_t io_wall_ms(void)
{
    return clock_wall_ms();
}

void io_random(void *ret_bytes, size_t size)
{
    randombytes_buf(ret_bytes, size);
}

enum apm_err io_check(struct error_detail *ret_detail)
{
    return zmq_hooks_check(ret_detail);
}

/* The network is a context of libzmq. */
enum apm_err io_connect(struct io_network **network, const struct client_target *target,
                        const char *local_path, struct io_socket **ret_socket,
                        struct error_detail *ret_detail)
{
    struct client_connection *connection = nullptr;
    void *context = *network;
    enum apm_err err = context == nullptr ? zmq_hooks_context_new(1, &context, ret_detail) : APM_OK;

    *network = context;
    if (err == APM_OK)
        err = local_path != nullptr ? client_connection_new_local(context, local_path, &connection)
                                    : client_connection_new(context, target, &connection);
    if (err != APM_OK)
        return err;
    *ret_socket = mem_new(1, sizeof(**ret_socket));
    (*ret_socket)->connection = connection;
    return APM_OK;
}

static void drop_frame(struct io_socket *socket)
{
    if (socket->has_frame)
        (void)zmq_msg_close(&socket->frame);
    socket->has_frame = false;
}

void io_close(struct io_socket *socket)
{
    drop_frame(socket);
    client_connection_destroy(&socket->connection);
    free(socket);
}

void io_network_close(struct io_network *network)
{
    (void)zmq_ctx_term(network);
}

bool io_send(struct io_socket *socket, struct span frame)
{
    socket->is_drained = false;
    socket->awaits_room = client_connection_send(socket->connection, frame) != APM_OK;
    return !socket->awaits_room;
}

bool io_receive(struct io_socket *socket, struct span *ret_frame)
{
    drop_frame(socket);
    if (socket->is_drained)
        return false;
    socket->has_frame = client_connection_receive(socket->connection, &socket->frame);
    if (socket->is_woken && !socket->has_frame) { /* the news may be the connection's end */
        client_connection_check(socket->connection);
        socket->has_frame = client_connection_receive(socket->connection, &socket->frame);
    }
    socket->is_woken = false;
    socket->is_drained =
        !socket->has_frame && socket->is_polled && socket->is_up && !socket->awaits_room;
    if (socket->has_frame)
        *ret_frame = span_of(zmq_msg_data(&socket->frame), zmq_msg_size(&socket->frame));
    return socket->has_frame;
}

struct arrival io_arrival(const struct io_socket *socket)
{
    return client_connection_arrival(socket->connection);
}

uint64_t io_delivered_bytes(const struct io_socket *socket)
{
    return client_connection_delivered_bytes(socket->connection);
}

struct connection_status io_status(struct io_socket *socket)
{
    const struct connection_status status = client_connection_status(socket->connection);

    socket->is_drained &= socket->is_up && status.state == CONNECTION_UP;
    socket->is_up = status.state == CONNECTION_UP;
    socket->awaits_room |= !socket->is_up;
    return status;
}

const struct curve_key *io_key(const struct io_socket *socket)
{
    return client_connection_key(socket->connection);
}

int io_descriptor(struct io_socket *socket)
{
    int fd = -1;
    size_t size = sizeof(fd);

    return zmq_getsockopt(client_connection_socket(socket->connection), ZMQ_FD, &fd, &size) == 0
               ? fd
               : -1;
}

static zmq_pollitem_t poll_item(struct io_socket *socket)
{
    if (socket->is_drained)
        return (zmq_pollitem_t){.fd = io_descriptor(socket), .events = ZMQ_POLLIN};
    return (zmq_pollitem_t){.socket = client_connection_socket(socket->connection),
                            .events = socket->awaits_room ? ZMQ_POLLIN | ZMQ_POLLOUT : ZMQ_POLLIN};
}

bool io_wait(struct io_socket *const *sockets, uint32_t n, int fd, int timeout_ms)
{
    UNCLEARED zmq_pollitem_t items[IO_WAIT_MAX + 1];

    MUST(n <= IO_WAIT_MAX);
    for (uint32_t i = 0; i < n; i++)
        items[i] = poll_item(sockets[i]);
    items[n] = (zmq_pollitem_t){.fd = fd, .events = ZMQ_POLLIN};
    (void)zmq_poll(items, (int)n + (fd >= 0), timeout_ms);
    for (uint32_t i = 0; i < n; i++) {
        /* Room is reported once, because the caller may have nothing to send any more. */
        sockets[i]->awaits_room &= (items[i].revents & ZMQ_POLLOUT) == 0;
        sockets[i]->is_woken |= sockets[i]->is_drained && items[i].revents != 0;
        sockets[i]->is_drained &= items[i].revents == 0;
        sockets[i]->is_polled = fd >= 0;
    }
    return items[n].revents != 0;
}

/* ---- greetings ---- */

/* It is freed with its call. The thread uses all other members until the call is done. */
struct io_greeting {
    struct blocking_call *call;
    struct greeting greeting;
    bool has_greeting;
    char host[];
};

static void fetch_greeting(void *work)
{
    struct io_greeting *fetch = work;
    struct endpoint at;

    fetch->has_greeting = endpoint_find(fetch->host, GREETING_PORT, &at) &&
                          greeting_fetch(&at, GREETING_MS, &fetch->greeting) == 0;
}

struct io_greeting *io_greeting_start(const char *host)
{
    const size_t size = strlen(host) + 1;
    struct io_greeting *fetch = mem_new(1, sizeof(*fetch) + size);

    memcpy(fetch->host, host, size);
    fetch->call = blocking_call_start(fetch_greeting, free, fetch);
    if (fetch->call != nullptr)
        return fetch;
    free(fetch);
    return nullptr;
}

bool io_greeting_is_done(const struct io_greeting *fetch)
{
    return blocking_call_is_done(fetch->call);
}

const struct greeting *io_greeting_result(const struct io_greeting *fetch)
{
    return fetch->has_greeting ? &fetch->greeting : nullptr;
}

void io_greeting_end(struct io_greeting **fetch)
{
    struct blocking_call *call = *fetch != nullptr ? (*fetch)->call : nullptr;

    blocking_call_end(&call);
    *fetch = nullptr;
}
