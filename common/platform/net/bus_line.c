#include "common/platform/net/bus_line.h"

#include "common/platform/net/bus_socket.h"

constexpr int QUEUE_FRAMES_MAX = 1000;
constexpr unsigned LOOK_MS = 20;

/* A peer has nothing to answer. One frame fills its queue, and TCP holds back the rest. */
static const struct bus_socket_bounds dealer_bounds = {1024, 1, QUEUE_FRAMES_MAX};

bool bus_line_open(struct bus_line *line, void *context, uint64_t bytes_max)
{
    void *dealer = bus_socket_new(context, ZMQ_DEALER, &dealer_bounds);

    if (dealer == nullptr)
        return false;
    *line = (struct bus_line){.dealer = dealer, .held = bus_held_new(), .bytes_max = bytes_max};
    return true;
}

void bus_line_close(struct bus_line *line)
{
    if (line->dealer == nullptr)
        return;
    dialer_release(&line->dialer);
    zmq_close(line->dealer);
    bus_held_release(&line->held);
    *line = (struct bus_line){.dealer = nullptr};
}

void bus_line_turn(struct bus_line *line, uint64_t now_ms)
{
    int events;
    size_t size = sizeof(events);

    dialer_turn(&line->dialer, now_ms);
    /* libzmq lets go of them only when the socket is used. As long as they fill the queue, nothing
     * would be sent, and so the peer would get nothing any more when it is back. */
    if (bus_held_bytes(line->held) == 0 || now_ms < line->looked_ms + LOOK_MS)
        return;
    line->looked_ms = now_ms;
    (void)zmq_getsockopt(line->dealer, ZMQ_EVENTS, &events, &size);
    /* While an answer waits, libzmq does not notice that the connection has ended. */
    (void)zmq_recv(line->dealer, nullptr, 0, ZMQ_DONTWAIT);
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
