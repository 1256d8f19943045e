/* The calls to libzmq that remain: polling, and the ROUTER of a node's local socket. Also replaces
 * zmq_hooks.c and zap.c, which only guard libzmq. */
#include <unistd.h>

#include "common/platform/net/zap.h"
#include "common/platform/net/zmq_hooks.h"
#include "tests/whole/net/net.h"
#include "tests/whole/system/disk.h"
#include "tests/whole/system/wrap.h"

/* A route that libzmq makes up begins with a zero byte, and admin.c relies on that. */
constexpr unsigned ROUTE_SHIFT = 8;

/* A ROUTER's message has two parts, and no job waits between them. */
static const zmq_msg_t *route_part;
static zmq_msg_t second_part;
static struct net_connection *addressee;

enum apm_err zmq_hooks_check(struct error_detail *ret_detail)
{
    return APM_OK;
}

enum apm_err zmq_hooks_context_new(unsigned n_io_threads, void **ret_context,
                                   struct error_detail *ret_detail)
{
    *ret_context = this_job->process;
    return APM_OK;
}

int zmq_hooks_open_alarm(void)
{
    return -1;
}

void zmq_hooks_set_client_port(uint16_t port)
{
}

uint64_t zmq_hooks_take_unaccepted(void)
{
    return 0;
}

enum apm_err zap_new(void *context, struct zap **ret_zap)
{
    return APM_OK;
}

void zap_destroy(struct zap **zap)
{
}

WRAP(int, zmq_ctx_term, void *context)
{
    return 0;
}

/* ---- polling ---- */

WRAP(int, zmq_getsockopt, const struct net_socket *socket, int option, int *ret_value)
{
    MUST(option == ZMQ_FD || option == ZMQ_EVENTS);
    *ret_value = option == ZMQ_FD ? socket->fd : ZMQ_POLLIN * descriptor_is_ready(socket->inbox);
    return 0;
}

static short events_of(const zmq_pollitem_t *item, const struct descriptor *inbox)
{
    const struct net_socket *socket = item->socket;
    const bool is_up = socket != nullptr && net_is_up(socket->dialer);

    return (short)(item->events & (ZMQ_POLLIN * descriptor_is_ready(inbox) | ZMQ_POLLOUT * is_up));
}

/* Dialers go on meanwhile, as they do in libzmq's thread. */
WRAP(int, zmq_poll, zmq_pollitem_t *items, int n, long timeout_ms)
{
    const uint64_t until_us = timeout_ms < 0 ? NEVER : true_us + (uint64_t)timeout_ms * MS;
    struct descriptor *list[DESCRIPTORS_MAX];

    for (bool has_waited = false;; has_waited = true) {
        uint64_t due_us = until_us;
        int n_ready = 0;
        for (int i = 0; i < n; i++) {
            const struct net_socket *socket = items[i].socket;
            list[i] = descriptor_of(socket != nullptr ? socket->fd : items[i].fd);
            items[i].revents = events_of(&items[i], list[i]);
            n_ready += items[i].revents != 0;
            due_us = least(due_us, socket != nullptr ? socket->dialer->due_us : NEVER);
        }
        if (has_waited && (n_ready > 0 || true_us >= until_us))
            return n_ready;
        descriptors_wait(list, (size_t)n, n_ready > 0 ? true_us : due_us);
    }
}

/* ---- the local socket ---- */

WRAP(void *, zmq_socket, void *context, int type)
{
    MUST(type == ZMQ_ROUTER);
    return net_socket_new();
}

WRAP(int, zmq_setsockopt, void *socket)
{
    return 0;
}

WRAP(int, zmq_bind, struct net_socket *socket, const char *endpoint)
{
    net_listen(socket, endpoint + strlen("ipc://"));
    disk_put(socket->host->disk, socket->address, "");
    return 0;
}

WRAP(int, zmq_close, const struct net_socket *socket)
{
    return close(socket->fd);
}

WRAP(int, zmq_msg_recv, zmq_msg_t *ret_part, struct net_socket *socket, int flags)
{
    if (route_part != nullptr) {
        route_part = nullptr;
        return zmq_msg_move(ret_part, &second_part);
    }
    const struct net_connection *connection = net_receive(socket, &second_part);
    if (connection == nullptr)
        return fail_with(EAGAIN);
    const uint64_t route = connection->id << ROUTE_SHIFT;
    MUST(zmq_msg_init_size(ret_part, sizeof(route)) == 0);
    memcpy(zmq_msg_data(ret_part), &route, sizeof(route));
    route_part = ret_part;
    return 0;
}

WRAP(int, zmq_msg_more, const zmq_msg_t *part)
{
    return part == route_part;
}

WRAP(int, zmq_send, void *socket, const void *bytes, size_t size, int flags)
{
    uint64_t id;

    if ((flags & ZMQ_SNDMORE) == 0) {
        net_send(addressee, NET_DIALER, span_of(bytes, size));
        return 0;
    }
    memcpy(&id, bytes, sizeof(id));
    addressee = net_connection_of(id >> ROUTE_SHIFT);
    return addressee != nullptr ? 0 : fail_with(EHOSTUNREACH);
}
