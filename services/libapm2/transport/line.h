/*
 * line - watches the large frames that are in transit on a panel's links, in both directions.
 *
 * The *line* is this host's network access, which all its links share. On a slow line one frame
 * can take a minute, so the panel has to tell a slow line from a slow node.
 * common/pure/fetch/inflow.h makes that decision. This module gives it the measurements, stores its
 * verdicts in the links, and runs its *line tests*, which exchange padding with an idle node to
 * measure the bandwidth.
 *
 * Under rules before version 7, nodes do not answer line tests, so the module assumes that an idle
 * node is fast. A transfer then counts as outpaced after three seconds, whatever the bandwidth is.
 */
#ifndef APM2_LINE_H
#define APM2_LINE_H

#include "common/pure/fetch/inflow.h"
#include "services/libapm2/transport/link.h"

/* Zero it at the start, and again when the peers are renumbered. */
struct client_line {
    struct line_direction {
        struct inflow inflow;
        uint64_t test, test_bytes;        /* the running test's request number (0: none) and size */
    } down, up;                           /* from the nodes to this host, and the reverse */
    uint64_t busy_from_ms, busy_until_ms; /* the latest period in which a link was delivering */
};

/* Measures the transfers, updates each link's `down`, `up`, `moved_bytes` and `is_outpaced`, and
 * runs the line tests. Returns the time for the next call. `distance_ms` is the round trip to a
 * near node, which does not count as part of a test's transfer time. */
uint64_t line_look(struct client_line *line, struct link *const *by_peer, uint32_t n,
                   uint64_t distance_ms);
/* Returns how long the current transfers have taken, up to five minutes, or 0 if that is under a
 * second. After they end, it returns the same value for as long again, but for at least ten
 * seconds, because the nodes may need that time to forward what they received. */
uint64_t line_delay_ms(const struct client_line *line);

#endif
