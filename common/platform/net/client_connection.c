#include "common/platform/net/client_connection.h"

#include <sodium.h>

#include "common/platform/net/bus_socket.h"
#include "common/platform/net/dialer.h"
#include "common/platform/net/zmq_hooks.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/platform/net/connection_kernel.h"
#include "common/platform/os/descriptors.h"

#define ANSWER_BYTES_MAX (LARGE_JSON_BYTES_MAX + 4u * KIB)
constexpr int SEND_FRAMES_MAX = 1000;

/* The monitor must not take the last descriptors from a connection. */
constexpr unsigned MONITOR_DESCRIPTORS_FREE = 12;
/* The kernel's own pauses between attempts grow to a minute. */
constexpr int CONNECT_MS = 5000;
/* A full queue looks like a lost connection, and usually has room again by then. */
constexpr unsigned BLOCKED_MS = 50;
constexpr unsigned HANDSHAKE_ROUND_TRIPS = 4;
/* The pause after a rejected handshake grows by this much each time, up to the maximum. */
constexpr unsigned REJECTED_STEP_MS = 400;
constexpr unsigned REJECTED_MAX_MS = 2000;

struct client_connection {
    void *context;
    void *dealer;
    struct dialer dialer;
    struct curve_key key;

    bool is_observed;
    uint64_t monitor_ms; /* when the monitor is started, unless the connection is up by then */
    void *monitor;       /* nullptr while the connection is up */
    struct connection_status status;
    int fd;                  /* libzmq's, during a handshake; else 0 */
    int last_fd;             /* of the last handshake or message */
    uint64_t received_bytes; /* of the present handshake */
    uint64_t dialed_ms;      /* the last attempt began; 0: none since the connection was up */
    uint32_t pause_ms; /* after the last rejected handshake; 0: the server has replied since */
    bool needs_pause;  /* the last event was such a rejection */
    char address[];
};

static void start_monitor(struct client_connection *client)
{
    const int events =
        ZMQ_EVENT_CONNECT_DELAYED | ZMQ_EVENT_CONNECTED | ZMQ_EVENT_CLOSED | ZMQ_EVENT_DISCONNECTED;

    client->monitor_ms = CLOCK_NEVER;
    if (client->is_observed && descriptors_are_free(MONITOR_DESCRIPTORS_FREE))
        client->monitor = bus_socket_monitor(client->context, client->dealer, events);
}

static void end_monitor(struct client_connection *client)
{
    if (client->monitor != nullptr)
        bus_socket_monitor_end(client->dealer, client->monitor);
    client->monitor = nullptr;
    client->fd = 0;
    client->needs_pause = false;
    client->dialed_ms = client->received_bytes = 0;
}

static void take_event(struct client_connection *client, uint16_t event, int fd, uint64_t now_ms)
{
    struct connection_status *status = &client->status;

    client->needs_pause = false;
    if (event == ZMQ_EVENT_CONNECT_DELAYED) {
        client->dialed_ms = now_ms;
    } else if (event == ZMQ_EVENT_CLOSED) {
        bool is_timeout = now_ms >= client->dialed_ms + CONNECT_MS * 3 / 4;
        *status = (struct connection_status){.state = is_timeout ? CONNECTION_DIALING
                                                                 : CONNECTION_REFUSED};
    } else if (event == ZMQ_EVENT_CONNECTED) {
        client->dialed_ms = client->dialed_ms != 0 ? client->dialed_ms : now_ms;
        status->round_trip_ms = now_ms - client->dialed_ms;
        status->distance_us = connection_distance_us(fd);
        if (status->state != CONNECTION_REJECTED)
            status->state = CONNECTION_HANDSHAKING;
    } else if (client->fd != 0 && now_ms < client->dialed_ms + CLIENT_LISTENER_HANDSHAKE_MS / 2) {
        status->state = CONNECTION_REJECTED;
        client->needs_pause = true;
        if (client->pause_ms < REJECTED_MAX_MS)
            client->pause_ms += REJECTED_STEP_MS;
    }
    client->fd = client->last_fd = event == ZMQ_EVENT_CONNECTED ? fd : 0;
    client->received_bytes = 0;
}

/* Through a proxy, TCP connects at once. Only the handshake's pace then shows the distance. */
static void note_progress(struct client_connection *client, uint64_t now_ms)
{
    if (client->dialed_ms != 0 &&
        (now_ms - client->dialed_ms) / HANDSHAKE_ROUND_TRIPS > client->status.round_trip_ms)
        client->status.round_trip_ms = (now_ms - client->dialed_ms) / HANDSHAKE_ROUND_TRIPS;
}

static void observe(struct client_connection *client, uint64_t now_ms)
{
    struct traffic traffic;
    uint16_t event = 0;
    int fd = 0;

    while (client->monitor != nullptr && bus_socket_next_event(client->monitor, &event, &fd))
        take_event(client, event, fd, now_ms);
    if (client->fd != 0 && connection_traffic_of(client->fd, &traffic) &&
        traffic.received_bytes > client->received_bytes + 1) {
        client->received_bytes = traffic.received_bytes;
        note_progress(client, now_ms);
    }
}

static void note_up(struct client_connection *client)
{
    if (client->monitor != nullptr) {
        observe(client, clock_mono_ms());
        note_progress(client, clock_mono_ms());
    }
    client->status.state = CONNECTION_UP;
    end_monitor(client);
}

/* A handshake that makes progress is not given up for another address of the same name. */
static void turn_dialer(struct client_connection *client)
{
    if (client->received_bytes == 0)
        dialer_turn(&client->dialer, clock_mono_ms());
}

/* libzmq backs off only if TCP fails. Without this pause, the clients of a full node would use up
 * its CPU with handshakes, and cut off each other's. */
static void back_off(struct client_connection *client, uint64_t now_ms)
{
    client->needs_pause = false;
    dialer_pause(&client->dialer,
                 now_ms + client->pause_ms - randombytes_uniform(client->pause_ms / 2));
}

struct connection_status client_connection_status(struct client_connection *client)
{
    if (client->status.state == CONNECTION_UP)
        return client->status;
    uint64_t now_ms = clock_mono_ms();
    observe(client, now_ms);
    turn_dialer(client);
    if (dialer_is_connected(&client->dialer)) {
        note_up(client);
    } else if (client->dialer.host != nullptr && client->dialer.number[0] == 0) {
        return (struct connection_status){.state = CONNECTION_UNRESOLVED};
    } else if (client->needs_pause) {
        back_off(client, now_ms);
    } else if (now_ms >= client->monitor_ms) {
        start_monitor(client);
    }
    return client->status;
}

enum apm_err client_connection_new(void *context, const struct client_target *target,
                                   struct client_connection **ret_client)
{
    const struct bus_socket_bounds bounds = {ANSWER_BYTES_MAX, (int)target->queue, SEND_FRAMES_MAX};
    size_t address_bytes = strlen(target->address) + 1;
    void *dealer = bus_socket_new(context, ZMQ_DEALER, &bounds);
    if (dealer == nullptr)
        return APM_ERR_IO;
    struct curve_pair ephemeral;
    if (target->own != nullptr)
        ephemeral = *target->own;
    else
        curve_pair_new(&ephemeral);
    bool is_secure = bus_socket_secure(dealer, target->key, &ephemeral);
    struct client_connection *client = mem_new(1, sizeof(*client) + address_bytes);
    client->key = ephemeral.public_key;
    curve_pair_wipe(&ephemeral);
    memcpy(client->address, target->address, address_bytes);
    client->dealer = dealer;
    client->context = context;
    client->is_observed = target->is_observed;
    bus_socket_set_int(dealer, ZMQ_HANDSHAKE_IVL, CLIENT_LISTENER_HANDSHAKE_MS);
    bus_socket_set_int(dealer, ZMQ_CONNECT_TIMEOUT, CONNECT_MS);
    start_monitor(client);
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
    if (dealer == nullptr)
        return APM_ERR_IO;
    struct client_connection *client = mem_new(1, sizeof(*client));
    char *endpoint = mem_printf("ipc://%s", path);
    bool is_dialed = zmq_connect(dealer, endpoint) == 0;
    free(endpoint);
    client->dealer = dealer;
    client->dialer = (struct dialer){.socket = dealer, .due_ms = CLOCK_NEVER};
    if (!is_dialed) {
        client_connection_destroy(&client);
        return APM_ERR_CONFIG;
    }
    *ret_client = client;
    return APM_OK;
}

void client_connection_destroy(struct client_connection **client)
{
    if (*client == nullptr)
        return;
    end_monitor(*client);
    dialer_release(&(*client)->dialer);
    zmq_close((*client)->dealer);
    free(*client);
    *client = nullptr;
}

void *client_connection_socket(struct client_connection *client)
{
    return client->dealer;
}

const struct curve_key *client_connection_key(const struct client_connection *client)
{
    return &client->key;
}

static void note_down(struct client_connection *client)
{
    client->status = (struct connection_status){.state = CONNECTION_DIALING};
    client->monitor_ms = clock_mono_ms() + BLOCKED_MS;
}

void client_connection_check(struct client_connection *client)
{
    if (client->status.state == CONNECTION_UP && !dialer_is_connected(&client->dialer))
        note_down(client);
}

enum apm_err client_connection_send(struct client_connection *client, struct span body)
{
    bool was_up = client->status.state == CONNECTION_UP;

    turn_dialer(client);
    bool is_sent = zmq_send(client->dealer, body.data, body.size, ZMQ_DONTWAIT) >= 0;
    if (is_sent && !was_up)
        note_up(client);
    else if (!is_sent && was_up)
        note_down(client);
    return is_sent ? APM_OK : APM_ERR_BUSY;
}

bool client_connection_receive(struct client_connection *client, zmq_msg_t *ret_frame)
{
    zmq_msg_t frame;
    turn_dialer(client);
    zmq_msg_init(&frame);
    if (zmq_msg_recv(&frame, client->dealer, ZMQ_DONTWAIT) < 0) {
        zmq_msg_close(&frame);
        return false;
    }
    client->pause_ms = 0;
    client->last_fd = zmq_msg_get(&frame, ZMQ_SRCFD);
    zmq_msg_init(ret_frame);
    zmq_msg_move(ret_frame, &frame);
    zmq_msg_close(&frame);
    return true;
}

struct arrival client_connection_arrival(const struct client_connection *client)
{
    return zmq_hooks_arrival(client->last_fd);
}

uint64_t client_connection_delivered_bytes(const struct client_connection *client)
{
    struct traffic traffic;

    return client->last_fd > 0 && connection_traffic_of(client->last_fd, &traffic)
               ? traffic.delivered_bytes
               : 0;
}
