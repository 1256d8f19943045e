/* The clients' end of client_listener.h. */
#include "common/platform/net/client_listener.h"

#include "common/platform/net/bus_socket.h"
#include "common/platform/net/dialer.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"

#define ANSWER_BYTES_MAX (JSON_BYTES_MAX + 4u * KIB)
#define SEND_FRAMES_MAX 1000

struct client_connection {
    void *dealer;
    struct dialer dialer;
    struct curve_key key;
    char address[];
};

enum apm_err client_connection_new(void *context, const struct client_target *target,
                                   struct client_connection **ret_client)
{
    const struct bus_socket_bounds bounds = {ANSWER_BYTES_MAX, (int)target->queue, SEND_FRAMES_MAX};
    size_t address_bytes = strlen(target->address) + 1;
    void *dealer = bus_socket_new(context, ZMQ_DEALER, &bounds);
    if (dealer == NULL)
        return APM_ERR_IO;
    struct curve_pair ephemeral;
    curve_pair_new(&ephemeral);
    bool is_secure = bus_socket_secure(dealer, target->key, &ephemeral);
    struct client_connection *client = mem_new(1, sizeof(*client) + address_bytes);
    client->key = ephemeral.public_key;
    curve_pair_wipe(&ephemeral);
    memcpy(client->address, target->address, address_bytes);
    client->dealer = dealer;
    if (!is_secure || !dialer_start(&client->dialer, dealer, client->address, target->port)) {
        client_connection_destroy(&client);
        return APM_ERR_CONFIG;
    }
    *ret_client = client;
    return APM_OK;
}

enum apm_err client_connection_new_local(void *context, const char *path,
                                         struct client_connection **ret_client)
{
    const struct bus_socket_bounds bounds = {ANSWER_BYTES_MAX, CLIENT_QUEUE_FEW, SEND_FRAMES_MAX};
    void *dealer = bus_socket_new(context, ZMQ_DEALER, &bounds);
    if (dealer == NULL)
        return APM_ERR_IO;
    struct client_connection *client = mem_new(1, sizeof(*client));
    char *endpoint = mem_printf("ipc://%s", path);
    bool is_dialed = zmq_connect(dealer, endpoint) == 0;
    free(endpoint);
    client->dealer = dealer;
    client->dialer.due_ms = CLOCK_NEVER;
    if (!is_dialed) {
        client_connection_destroy(&client);
        return APM_ERR_CONFIG;
    }
    *ret_client = client;
    return APM_OK;
}

void client_connection_destroy(struct client_connection **client)
{
    if (*client == NULL)
        return;
    dialer_release(&(*client)->dialer);
    zmq_close((*client)->dealer);
    free(*client);
    *client = NULL;
}

void *client_connection_socket(struct client_connection *client)
{
    return client->dealer;
}

const struct curve_key *client_connection_key(const struct client_connection *client)
{
    return &client->key;
}

enum apm_err client_connection_send(struct client_connection *client, struct span body)
{
    dialer_turn(&client->dialer, clock_mono_ms());
    int sent = zmq_send(client->dealer, body.data, body.size, ZMQ_DONTWAIT);
    return sent >= 0 ? APM_OK : APM_ERR_BUSY;
}

bool client_connection_receive(struct client_connection *client, zmq_msg_t *ret_frame)
{
    zmq_msg_t frame;
    dialer_turn(&client->dialer, clock_mono_ms());
    zmq_msg_init(&frame);
    if (zmq_msg_recv(&frame, client->dealer, ZMQ_DONTWAIT) < 0) {
        zmq_msg_close(&frame);
        return false;
    }
    zmq_msg_init(ret_frame);
    zmq_msg_move(ret_frame, &frame);
    zmq_msg_close(&frame);
    return true;
}
