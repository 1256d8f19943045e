/*
 * line - the large frames that are under direction on a panel's links, in either direction.
 *
 * common/pure/fetch/inflow.h judges them, and this module writes its verdicts into the links and
 * sends its line tests. A node that answers no such test, as under rules before 7, counts as fast.
 * Other nodes are then asked after three seconds, whatever the line can carry.
 */
#ifndef APM2_LINE_H
#define APM2_LINE_H

#include "common/pure/fetch/inflow.h"
#include "services/libapm2/transport/link.h"

/* Begins as zeros, and again when the peers are numbered anew. */
struct client_line {
    struct line_direction {
        struct inflow inflow;
        uint64_t test, test_bytes; /* the number of the open line test; 0: there is none */
    } down, up;
    uint64_t busy_from_ms, busy_until_ms; /* the last time in which a link was delivering */
};

/* Returns when to look again. `distance_ms` is the round trip to a near node. */
uint64_t line_look(struct client_line *line, struct link *const *by_peer, uint32_t n,
                   uint64_t distance_ms);
/* How long the present transfers have taken, up to five minutes. It stays for as long again after
 * their end, because the nodes may need that time to pass on what they were sent. */
uint64_t line_delay_ms(const struct client_line *line);

#endif
