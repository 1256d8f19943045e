#include "common/platform/net/zmq_probe.h"

#include <errno.h>
#include <sodium.h>

#include "common/platform/net/bus_socket.h"
#include "common/platform/os/descriptors.h"

/* Four sockets with the monitor's, the listener, and both ends of the connection. */
constexpr unsigned DESCRIPTORS = 7;
/* Waiting is counted in turns, so that a process that is stopped meanwhile does not give up. */
constexpr int TURN_MS = 100;
constexpr unsigned TURNS_MAX = 200;

struct probe {
    void *server, *client;
    void *monitor; /* tells that the server's connection has ended */
};

static bool set_int(void *socket, int option, int value)
{
    return zmq_setsockopt(socket, option, &value, sizeof(value)) == 0;
}

static void *new_socket(void *context)
{
    void *socket = zmq_socket(context, ZMQ_DEALER);

    if (socket != nullptr) {
        (void)set_int(socket, ZMQ_LINGER, 0);
        (void)set_int(socket, ZMQ_HANDSHAKE_IVL, 0);
        (void)set_int(socket, ZMQ_RECONNECT_IVL, -1);
    }
    return socket;
}

/* Both ends have the same key, which saves time. */
static bool secure(const struct probe *probe)
{
    struct curve_pair pair;

    curve_pair_new(&pair);
    return set_int(probe->server, ZMQ_CURVE_SERVER, 1) &&
           zmq_setsockopt(probe->server, ZMQ_CURVE_SECRETKEY, pair.secret, sizeof(pair.secret)) ==
               0 &&
           bus_socket_secure(probe->client, &pair.public_key, &pair);
}

static bool link_up(const struct probe *probe)
{
    char endpoint[64];

    (void)snprintf(endpoint, sizeof(endpoint), "ipc://@apm2.probe.%08x%08x", randombytes_random(),
                   randombytes_random());
    return zmq_bind(probe->server, endpoint) == 0 && zmq_connect(probe->client, endpoint) == 0;
}

enum arrival { MESSAGE, HANG_UP, NOTHING };

static enum arrival await(const struct probe *probe)
{
    zmq_pollitem_t items[] = {{.socket = probe->server, .events = ZMQ_POLLIN},
                              {.socket = probe->monitor, .events = ZMQ_POLLIN}};

    for (unsigned turns = 0; turns < TURNS_MAX;) {
        int n = zmq_poll(items, 2, TURN_MS);
        if (n > 0)
            return items[0].revents != 0 ? MESSAGE : HANG_UP;
        if (n == 0 || errno != EINTR)
            turns++;
    }
    return NOTHING;
}

/* Even with ZMQ_DONTWAIT, libzmq fails if a signal arrives while it looks into its mailbox. */
static bool send_part(const struct probe *probe, int flags)
{
    while (zmq_send(probe->client, "x", 1, flags | ZMQ_DONTWAIT) < 0) {
        if (errno != EINTR)
            return false;
    }
    return true;
}

static bool receive_part(const struct probe *probe)
{
    char byte;

    while (zmq_recv(probe->server, &byte, 1, ZMQ_DONTWAIT) < 0) {
        if (errno != EINTR)
            return false;
    }
    return true;
}

static enum zmq_probe_result try_messages(const struct probe *probe)
{
    if (sodium_init() < 0 || !secure(probe))
        return ZMQ_PROBE_BROKEN;
    if (!link_up(probe))
        return errno == EMFILE || errno == ENFILE ? ZMQ_PROBE_NO_DESCRIPTORS : ZMQ_PROBE_NO_SOCKET;
    if (!send_part(probe, 0) || await(probe) != MESSAGE || !receive_part(probe) ||
        !send_part(probe, ZMQ_SNDMORE) || !send_part(probe, 0))
        return ZMQ_PROBE_BROKEN;
    switch (await(probe)) {
    case MESSAGE:
        return ZMQ_PROBE_ACCEPTED;
    case HANG_UP:
        return ZMQ_PROBE_REFUSED;
    case NOTHING:
        break;
    }
    return ZMQ_PROBE_BROKEN;
}

enum zmq_probe_result zmq_probe(void *context)
{
    if (!descriptors_are_free(DESCRIPTORS))
        return ZMQ_PROBE_NO_DESCRIPTORS;
    struct probe probe = {.server = new_socket(context), .client = new_socket(context)};
    if (probe.server != nullptr && probe.client != nullptr)
        probe.monitor = bus_socket_monitor(context, probe.server, ZMQ_EVENT_DISCONNECTED);
    enum zmq_probe_result result =
        probe.monitor != nullptr ? try_messages(&probe) : ZMQ_PROBE_NO_DESCRIPTORS;

    if (probe.monitor != nullptr)
        bus_socket_monitor_end(probe.server, probe.monitor);
    (void)zmq_close(probe.client); /* nullptr is only an error */
    (void)zmq_close(probe.server);
    return result;
}
