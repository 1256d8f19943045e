#include "common/platform/net/bus_socket.h"

#include <errno.h>
#include <sodium.h>
#include <arpa/inet.h>

#include "common/platform/net/name_lookup.h"
#include "common/platform/net/zmq_hooks.h"
#include "common/pure/base/must.h"
#include "common/platform/os/listener.h"
#include "common/platform/os/socket_loan.h"

constexpr int HANDSHAKE_MS = 3000;
constexpr int LINGER_MS = 1000;
constexpr int KEEPALIVE_IDLE_S = 10;
constexpr int KEEPALIVE_INTERVAL_S = 5;
constexpr int KEEPALIVE_COUNT = 3;
constexpr int CURVE_OVERHEAD_BYTES =
    33; /* command name, nonce, MAC, flags: MAXMSGSIZE counts them */
constexpr int UNACKNOWLEDGED_MS = 10000; /* TCP_USER_TIMEOUT */
constexpr int RECONNECT_MS = 100;
constexpr int RECONNECT_MAX_MS = 1000;

void bus_socket_set_int(void *socket, int option, int value)
{
    MUST(zmq_setsockopt(socket, option, &value, sizeof(value)) == 0);
}

static void set_thread(void *socket, int thread)
{
    uint64_t bit = UINT64_C(1) << thread;

    MUST(zmq_setsockopt(socket, ZMQ_AFFINITY, &bit, sizeof(bit)) == 0);
}

void bus_socket_set_apart(void *context, void *socket)
{
    set_thread(socket, zmq_ctx_get(context, ZMQ_IO_THREADS) - 1);
}

void *bus_socket_new(void *context, int type, const struct bus_socket_bounds *bounds)
{
    MUST(zmq_hooks_hold_for(context));
    void *socket = zmq_socket(context, type);
    if (socket == nullptr)
        return nullptr;
    int64_t frame_bytes_max = bounds->frame_bytes_max + CURVE_OVERHEAD_BYTES;
    MUST(zmq_setsockopt(socket, ZMQ_MAXMSGSIZE, &frame_bytes_max, sizeof(frame_bytes_max)) == 0);
    bus_socket_set_int(socket, ZMQ_RCVHWM, bounds->receive_frames_max);
    bus_socket_set_int(socket, ZMQ_SNDHWM, bounds->send_frames_max);
    bus_socket_set_int(socket, ZMQ_HANDSHAKE_IVL, HANDSHAKE_MS);
    bus_socket_set_int(socket, ZMQ_LINGER, LINGER_MS);
    bus_socket_set_int(socket, ZMQ_TCP_KEEPALIVE, 1);
    bus_socket_set_int(socket, ZMQ_TCP_KEEPALIVE_IDLE, KEEPALIVE_IDLE_S);
    bus_socket_set_int(socket, ZMQ_TCP_KEEPALIVE_INTVL, KEEPALIVE_INTERVAL_S);
    bus_socket_set_int(socket, ZMQ_TCP_KEEPALIVE_CNT, KEEPALIVE_COUNT);
    bus_socket_set_int(socket, ZMQ_TCP_MAXRT, UNACKNOWLEDGED_MS);
    bus_socket_set_int(socket, ZMQ_RECONNECT_IVL, RECONNECT_MS);
    bus_socket_set_int(socket, ZMQ_RECONNECT_IVL_MAX, RECONNECT_MAX_MS);
    bus_socket_set_int(socket, ZMQ_IMMEDIATE, 1);
    set_thread(socket, 0);
    return socket;
}

void bus_endpoint(const char *address, uint16_t port, char ret_text[BUS_ENDPOINT_BYTES_MAX])
{
    bool is_v6 = strchr(address, ':') != nullptr;
    int size = snprintf(ret_text, BUS_ENDPOINT_BYTES_MAX, "tcp://%s%s%s:%u", is_v6 ? "[" : "",
                        address, is_v6 ? "]" : "", port);
    MUST(size > 0 && (unsigned)size < BUS_ENDPOINT_BYTES_MAX);
}

/* libzmq takes IPv6 addresses only when told to, and then makes every socket one for both. */
static void set_family(void *socket, const char *number)
{
    bus_socket_set_int(socket, ZMQ_IPV6, strchr(number, ':') != nullptr);
}

/* Has the next zmq_bind take over a lent socket. False: see errno. */
static bool use_lent_socket(void *socket, const char *number, uint16_t port)
{
    struct sockaddr_in v4 = {.sin_family = AF_INET, .sin_port = htons(port)};
    struct sockaddr_in6 v6 = {.sin6_family = AF_INET6, .sin6_port = htons(port)};
    int fd = -1, why = EINVAL, backlog = 0;
    size_t size = sizeof(backlog);

    if (inet_pton(AF_INET, listener_address(number), &v4.sin_addr) == 1)
        why = listener_open((const struct sockaddr *)&v4, sizeof(v4), &fd);
    else if (inet_pton(AF_INET6, number, &v6.sin6_addr) == 1)
        why = listener_open((const struct sockaddr *)&v6, sizeof(v6), &fd);
    errno = why;
    if (why != 0)
        return false;
    MUST(zmq_getsockopt(socket, ZMQ_BACKLOG, &backlog, &size) == 0);
    (void)listen(fd, backlog);
    bus_socket_set_int(socket, ZMQ_USE_FD, fd);
    return true;
}

enum apm_err bus_socket_bind(void *socket, const char *address, uint16_t port,
                             struct error_detail *ret_detail)
{
    char endpoint[BUS_ENDPOINT_BYTES_MAX];
    struct host_numbers own = {.n = 0};

    if (!host_is_number(address) && !name_lookup_wait(address, BIND_LOOKUP_MS, &own))
        return explain(ret_detail, APM_ERR_CONFIG,
                       "%s: this name has no address here; set listen to a number, as in "
                       "\"::\" for all of this host's",
                       address);
    const char *number = own.n > 0 ? own.text[0] : address;
    bus_endpoint(number, port, endpoint);
    set_family(socket, number);
    if ((!socket_loan_is_wanted() || use_lent_socket(socket, number, port)) &&
        zmq_bind(socket, endpoint) == 0)
        return APM_OK;

    switch (errno) {
    case EADDRINUSE:
        return explain(ret_detail, APM_ERR_PORT_IN_USE,
                       "%s: port in use; see who has it: ss -ltnp 'sport = :%u'", endpoint, port);
    case EADDRNOTAVAIL:
    case ENODEV:
    case EINVAL:
        return explain(ret_detail, APM_ERR_CONFIG,
                       "%s: not an address of this host; set listen to one of them (see: ip addr)",
                       endpoint);
    case EACCES:
        return explain(ret_detail, APM_ERR_DENIED, "%s: ports below 1024 need privileges",
                       endpoint);
    default: /* errno is not an enum of ours */
        return explain(ret_detail, APM_ERR_IO, "%s: cannot listen: %s", endpoint,
                       zmq_strerror(errno));
    }
}

bool bus_socket_secure(void *socket, const struct curve_key *server, const struct curve_pair *pair)
{
    return zmq_setsockopt(socket, ZMQ_CURVE_SERVERKEY, server->b, sizeof(server->b)) == 0 &&
           zmq_setsockopt(socket, ZMQ_CURVE_PUBLICKEY, pair->public_key.b,
                          sizeof(pair->public_key.b)) == 0 &&
           zmq_setsockopt(socket, ZMQ_CURVE_SECRETKEY, pair->secret, sizeof(pair->secret)) == 0;
}

bool bus_socket_dial(void *socket, const char *number, uint16_t port)
{
    char endpoint[BUS_ENDPOINT_BYTES_MAX];
    MUST(host_is_number(number));
    bus_endpoint(number, port, endpoint);
    set_family(socket, number);
    return zmq_connect(socket, endpoint) == 0;
}

/* The other parts of a message are there already: ZeroMQ delivers whole ones. */
static void drain(void *socket, zmq_msg_t *last)
{
    while (zmq_msg_more(last)) {
        if (zmq_msg_recv(last, socket, ZMQ_DONTWAIT) < 0)
            return;
    }
}

void *bus_socket_monitor(void *context, void *watched, int events)
{
    char endpoint[64];
    void *monitor = zmq_socket(context, ZMQ_PAIR);

    if (monitor == nullptr)
        return nullptr;
    bus_socket_set_int(monitor, ZMQ_RCVHWM, 0); /* no bound, or libzmq's thread would wait for us */
    /* The name is random, because libzmq frees a used one only some time after the close. */
    (void)snprintf(endpoint, sizeof(endpoint), "inproc://apm2.monitor.%08x%08x",
                   randombytes_random(), randombytes_random());
    if (zmq_socket_monitor(watched, endpoint, events) == 0 && zmq_connect(monitor, endpoint) == 0)
        return monitor;
    bus_socket_monitor_end(watched, monitor);
    return nullptr;
}

void bus_socket_monitor_end(void *watched, void *monitor)
{
    (void)zmq_socket_monitor(watched, nullptr, 0);
    zmq_close(monitor);
}

/* An event is its number and a value, then an address. */
bool bus_socket_next_event(void *monitor, uint16_t *ret_event, int *ret_fd)
{
    uint8_t head[sizeof(uint16_t) + sizeof(uint32_t)];
    char address[BUS_ENDPOINT_BYTES_MAX];

    if (zmq_recv(monitor, head, sizeof(head), ZMQ_DONTWAIT) != (int)sizeof(head))
        return false;
    (void)zmq_recv(monitor, address, sizeof(address), ZMQ_DONTWAIT);
    uint32_t value = 0;
    memcpy(ret_event, head, sizeof(*ret_event));
    memcpy(&value, head + sizeof(*ret_event), sizeof(value));
    *ret_fd = (int)value;
    return true;
}

bool bus_socket_has_message(void *socket)
{
    int events = 0;
    size_t size = sizeof(events);

    return zmq_getsockopt(socket, ZMQ_EVENTS, &events, &size) != 0 || (events & ZMQ_POLLIN) != 0;
}

int bus_socket_receive(void *router, bool *is_used, zmq_msg_t *route, zmq_msg_t *body)
{
    if (zmq_msg_recv(route, router, ZMQ_DONTWAIT) < 0) {
        *is_used = errno != EAGAIN;
        return 0;
    }
    *is_used = true;
    if (!zmq_msg_more(route) || zmq_msg_recv(body, router, ZMQ_DONTWAIT) < 0)
        return -1;
    if (!zmq_msg_more(body))
        return 1;
    drain(router, body);
    return -1;
}
