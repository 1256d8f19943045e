/* Replaces common/platform/net/client_connection.c. */
#include <sodium.h>
#include <unistd.h>

#include "common/platform/os/mem.h"
#include "tests/whole/net/net.h"
#include "tests/whole/run/run.h"

struct client_connection {
    struct net_dialer dialer;
    struct connection_status shown; /* only a failed send shows that a connection was lost */
};

enum apm_err client_connection_new(void *context, const struct client_target *target,
                                   struct client_connection **ret_client)
{
    struct client_connection *client = mem_new(1, sizeof(*client));
    struct net_socket *socket = net_socket_new();

    if (target->port != 0)
        randombytes_buf(&socket->key, sizeof(socket->key));
    socket->dialer = &client->dialer;
    net_dial(&client->dialer, socket, target);
    *ret_client = client;
    return APM_OK;
}

enum apm_err client_connection_new_local(void *context, const char *path,
                                         struct client_connection **ret_client)
{
    return client_connection_new(context, &(struct client_target){.address = path}, ret_client);
}

void client_connection_destroy(struct client_connection **client)
{
    if (*client != nullptr)
        (void)close((*client)->dialer.socket->fd);
    free(*client);
    *client = nullptr;
}

void *client_connection_socket(struct client_connection *client)
{
    return client->dialer.socket;
}

const struct curve_key *client_connection_key(const struct client_connection *client)
{
    return &client->dialer.socket->key;
}

enum apm_err client_connection_send(struct client_connection *client, struct span body)
{
    const bool is_up = net_is_up(&client->dialer);

    client->shown = client->dialer.status;
    if (is_up)
        net_send(client->dialer.connection, NET_LISTENER, body);
    return is_up ? APM_OK : APM_ERR_BUSY;
}

void client_connection_check(struct client_connection *client)
{
    (void)net_is_up(&client->dialer);
    client->shown = client->dialer.status;
}

bool client_connection_receive(struct client_connection *client, zmq_msg_t *ret_frame)
{
    return net_receive(client->dialer.socket, ret_frame) != nullptr;
}

/* Half of the connections to a liar also seem to carry an endless message, at 2 KB/s. */
struct arrival client_connection_arrival(const struct client_connection *client)
{
    const struct site *site = site_of(client->dialer.host);
    const struct net_connection *connection = client->dialer.connection;

    if (connection == nullptr)
        return (struct arrival){0, 0};
    const struct flow *flow = &connection->flows[NET_DIALER];
    const uint64_t n_trickled = true_us / 500;
    if (site != nullptr && site->has_lied && client->dialer.socket->key.b[0] % 2 == 0 &&
        (run.phase == PHASE_TROUBLE || run.has_lasting_faults))
        return (struct arrival){flow->posted_bytes + n_trickled, 4 * MIB - n_trickled % MIB};
    return (struct arrival){flow->posted_bytes, flow->lacking_bytes};
}

uint64_t client_connection_delivered_bytes(const struct client_connection *client)
{
    const struct net_connection *connection = client->dialer.connection;

    return connection != nullptr ? connection->flows[NET_LISTENER].posted_bytes : 0;
}

struct connection_status client_connection_status(struct client_connection *client)
{
    (void)net_is_up(&client->dialer);
    if (client->shown.state != CONNECTION_UP)
        client->shown = client->dialer.status;
    return client->shown;
}
