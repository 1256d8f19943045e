/* Replaces common/platform/net/client_listener.c. It limits admissions, but cuts nobody off. */
#include <unistd.h>

#include "common/platform/net/client_listener.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "tests/whole/net/net.h"
#include "tests/whole/run/run.h"

struct client_listener {
    struct net_socket *socket;
    bool is_used;
    uint32_t admitted_max;
};

enum apm_err client_listener_new(const struct client_listener_config *config,
                                 struct client_listener **ret_listener,
                                 struct error_detail *ret_detail)
{
    struct client_listener *listener = mem_new(1, sizeof(*listener));

    listener->socket = net_socket_new();
    listener->socket->key = config->curve.public_key;
    listener->admitted_max = CLIENT_LISTENER_ADMITTED_DEFAULT;
    net_listen(listener->socket, phrase("%s:%u", config->address, config->port).text);
    *ret_listener = listener;
    return APM_OK;
}

void client_listener_destroy(struct client_listener **listener)
{
    if (*listener != nullptr)
        (void)close((*listener)->socket->fd);
    free(*listener);
    *listener = nullptr;
}

uint32_t client_listener_turn(struct client_listener *listener, uint64_t now_ms)
{
    return 0;
}

uint64_t client_listener_deadline_ms(const struct client_listener *listener)
{
    return CLOCK_NEVER;
}

bool client_listener_has_backlog(const struct client_listener *listener)
{
    return false;
}

void *client_listener_socket(struct client_listener *listener)
{
    return listener->socket;
}

void client_listener_attach(struct client_listener *listener, struct loop *loop, struct loop_fn fn)
{
    loop_add_socket(loop, listener->socket, &listener->is_used, fn);
}

enum client_listener_got client_listener_receive(struct client_listener *listener,
                                                 struct client_listener_message *ret_message)
{
    const struct net_connection *connection = net_receive(listener->socket, &ret_message->frame);

    if (connection == nullptr)
        return CLIENT_LISTENER_NOTHING;
    ret_message->route = (struct client_listener_route){.connection = connection->id,
                                                        .size = sizeof(connection->id)};
    memcpy(ret_message->route.bytes, &connection->id, sizeof(connection->id));
    ret_message->origin = connection->ends[NET_DIALER]->key;
    ret_message->body =
        span_of(zmq_msg_data(&ret_message->frame), zmq_msg_size(&ret_message->frame));
    return CLIENT_LISTENER_MESSAGE;
}

void client_listener_message_release(struct client_listener_message *message)
{
    (void)zmq_msg_close(&message->frame);
}

enum apm_err client_listener_send(struct client_listener *listener,
                                  const struct client_listener_route *route, struct span body)
{
    struct wire_message message;
    uint64_t id;

    memcpy(&id, route->bytes, sizeof(id));
    struct net_connection *connection = net_connection_of(id);
    if (connection == nullptr)
        return APM_ERR_NOT_FOUND;
    if (site_of(this_host())->has_lied && wire_decode(body, &message) == WIRE_OK)
        trace_count("a liar sends", wire_name(message.id));
    net_send(connection, NET_DIALER, body);
    return APM_OK;
}

void client_listener_set_limit(struct client_listener *listener, uint32_t admitted_max)
{
    listener->admitted_max = admitted_max;
}

bool client_listener_admit(struct client_listener *listener,
                           const struct client_listener_route *route, uint32_t tenant,
                           bool is_urgent)
{
    struct net_connection *connection = net_connection_of(route->connection);
    const uint32_t max = listener->admitted_max + (is_urgent ? listener->admitted_max / 8 : 0);

    if (connection != nullptr && !connection->is_admitted)
        connection->is_admitted = net_count_admitted(listener->socket) < max;
    return connection == nullptr || connection->is_admitted;
}

uint32_t client_listener_count_admitted(const struct client_listener *listener)
{
    return net_count_admitted(listener->socket);
}

void client_listener_blame(struct client_listener *listener,
                           const struct client_listener_route *route)
{
    struct net_connection *connection = net_connection_of(route->connection);

    if (connection != nullptr)
        connection->is_blamed = true;
}

bool client_listener_knows(const struct client_listener *listener,
                           const struct client_listener_route *route)
{
    const struct net_connection *connection = net_connection_of(route->connection);

    return connection != nullptr && connection->is_admitted && !connection->is_blamed;
}

bool client_listener_blamed(const struct client_listener *listener,
                            const struct client_listener_route *route)
{
    const struct net_connection *connection = net_connection_of(route->connection);

    return connection != nullptr && connection->is_blamed;
}
