#include "common/platform/net/bus_line.h"

#include "common/platform/net/bus_socket.h"
#include "common/platform/net/connection_kernel.h"
#include "common/platform/os/log.h"

#define QUEUE_FRAMES_MAX 1000
#define LOOK_MS 20u
#define LISTEN_MS 50u
/* The other end's part of the handshake is less, and afterwards it has nothing to say. */
#define RECEIVED_BYTES_MAX 4096u

static const struct bus_socket_bounds dealer_bounds = {1024, 1, QUEUE_FRAMES_MAX};

bool bus_line_open(struct bus_line *line, void *context, uint64_t bytes_max)
{
    void *dealer = bus_socket_new(context, ZMQ_DEALER, &dealer_bounds);

    if (dealer == NULL)
        return false;
    void *monitor =
        bus_socket_monitor(context, dealer, ZMQ_EVENT_CONNECTED | ZMQ_EVENT_DISCONNECTED);
    if (monitor == NULL) {
        zmq_close(dealer);
        return false;
    }
    *line = (struct bus_line){
        .dealer = dealer, .monitor = monitor, .held = bus_held_new(), .bytes_max = bytes_max};
    return true;
}

void bus_line_close(struct bus_line *line)
{
    if (line->dealer == NULL)
        return;
    dialer_release(&line->dialer);
    bus_socket_monitor_end(line->dealer, line->monitor);
    zmq_close(line->dealer);
    bus_held_release(&line->held);
    *line = (struct bus_line){.dealer = NULL};
}

static void follow_connection(struct bus_line *line)
{
    uint16_t event = 0;
    int fd = 0;

    while (bus_socket_next_event(line->monitor, &event, &fd)) {
        if (event == ZMQ_EVENT_CONNECTED)
            line->connection = (struct connection){.fd = fd, .peer = connection_peer_of(fd)};
        else if (fd == line->connection.fd)
            line->connection.fd = 0;
    }
}

/* It is not enough to read nothing: libzmq collects the parts of a message without any limit. */
static void cut_if_answered(struct bus_line *line)
{
    const struct connection *connection = &line->connection;
    struct traffic traffic;

    follow_connection(line);
    /* While whole messages wait, libzmq keeps them and does not notice the connection's end. */
    while (zmq_recv(line->dealer, NULL, 0, ZMQ_DONTWAIT) >= 0)
        continue;
    if (connection->fd == 0 || !connection_traffic_of(connection->fd, &traffic) ||
        traffic.received_bytes <= RECEIVED_BYTES_MAX || !connection_reset(connection))
        return;
    LOG_WARN("connection_cut", F_STR("address", connection_address_of(&connection->peer).text),
             F_U64("port", line->dialer.port), F_U64("untaken_bytes", traffic.received_bytes),
             F_U64("unread_bytes", 0));
}

void bus_line_turn(struct bus_line *line, uint64_t now_ms)
{
    int events;
    size_t size = sizeof(events);

    dialer_turn(&line->dialer, now_ms);
    if (now_ms >= line->listened_ms + LISTEN_MS) {
        line->listened_ms = now_ms;
        cut_if_answered(line);
    }
    /* libzmq lets go of them only when the socket is used. As long as they fill the queue, nothing
     * would be sent, and so the peer would get nothing any more when it is back. */
    if (bus_held_bytes(line->held) == 0 || now_ms < line->looked_ms + LOOK_MS)
        return;
    line->looked_ms = now_ms;
    (void)zmq_getsockopt(line->dealer, ZMQ_EVENTS, &events, &size);
}

uint64_t bus_line_room(const struct bus_line *line)
{
    uint64_t bytes = bus_held_bytes(line->held);

    return bytes < line->bytes_max ? line->bytes_max - bytes : 0;
}

bool bus_line_send(struct bus_line *line, struct bus_packet *packet)
{
    zmq_msg_t frame;
    uint64_t room = bus_line_room(line);

    if (bus_packet_size(packet) > room && room < line->bytes_max)
        return false;
    bus_held_lend(line->held, packet, &frame);
    if (zmq_msg_send(&frame, line->dealer, ZMQ_DONTWAIT) >= 0)
        return true;
    zmq_msg_close(&frame);
    return false;
}
