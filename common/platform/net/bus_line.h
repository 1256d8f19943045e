/*
 * bus_line - one connection on which frames go to a peer, its queue bounded in bytes.
 *
 * One thread uses a line; libzmq's own threads let go of the frames (bus_held.h).
 */
#ifndef APM2_BUS_LINE_H
#define APM2_BUS_LINE_H

#include "common/platform/net/bus_held.h"
#include "common/platform/net/dialer.h"

struct bus_line {
    void *dealer;
    struct dialer dialer; /* the caller's to start and to turn */
    struct bus_held *held;
    uint64_t bytes_max;
    uint64_t looked_ms; /* when libzmq was last told to let go of frames */
};

/* Connected by nobody yet. False: out of descriptors. */
bool bus_line_open(struct bus_line *line, void *context, uint64_t bytes_max);
/* All zero is fine. */
void bus_line_close(struct bus_line *line);

/* Several times a second: takes back what was queued for a connection that is gone. */
void bus_line_turn(struct bus_line *line, uint64_t now_ms);

/* How many bytes may be sent now. Whatever its size, a frame fits an empty queue. */
uint64_t bus_line_room(const struct bus_line *line);

/* False: not connected, or no room. Never blocks. */
bool bus_line_send(struct bus_line *line, struct bus_packet *packet);

#endif
