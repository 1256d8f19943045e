/*
 * line - watches the large frames that are in transit on a panel's links, in both directions.
 *
 * The *line* is the client's network access, which all its links share. On a slow line one frame
 * can take a minute, so the client has to tell a slow line from a slow node.
 * common/pure/fetch/inflow.h makes that decision. This module gives it the measurements, stores its
 * verdicts in the links, and runs its *line tests*, which exchange padding with an idle node to
 * measure the bandwidth.
 *
 * Under rules before 7, nodes answer no line tests and count as fast. Other nodes are then asked
 * after three seconds, whatever the bandwidth is.
 */
#ifndef APM2_LINE_H
#define APM2_LINE_H

#include "common/pure/fetch/inflow.h"
#include "services/libapm2/transport/link.h"

/* Zero it at the start, and again when the peers are renumbered. */
struct client_line {
    struct line_direction {
        struct inflow inflow;
        uint64_t test, test_bytes; /* the running test's number (0: none) and size */
    } down, up;
    uint64_t busy_from_ms, busy_until_ms; /* the latest period in which a link was delivering */
};

/* Updates the links, and returns the time for the next call. `distance_ms` is the round trip to a
 * near node. */
uint64_t line_look(struct client_line *line, struct link *const *by_peer, uint32_t n,
                   uint64_t distance_ms);
/* Returns how long the current transfers have taken, up to five minutes. The value remains for as
 * long again after they end, because the nodes may need that time to forward what they received. */
uint64_t line_delay_ms(const struct client_line *line);

#endif
