/*
 * traffic - the statistics of one connection: its round trip, what is unanswered, and the progress
 * of its large frames. client.c updates them, and link.c and line.c judge the connection by
 * them.
 */
#ifndef APM2_TRAFFIC_H
#define APM2_TRAFFIC_H

#include "common/pure/fetch/inflow.h"
#include "services/libapm2/base/io.h"
#include "services/libapm2/base/timing.h"

struct client_traffic {
    struct round_trip trip; /* measured with requests that a node answers at once */
    /* When the last frame arrived; 0: none has. */
    uint64_t heard_ms;
    uint64_t unanswered_ms;    /* when the first request since then was sent; 0: none was */
    uint64_t unanswered_bytes; /* the size of all frames that were sent since then */
    /* Three positions in the connection's outgoing bytes, counted as TCP acknowledges them: where
     * the current large upload began, where it is now, and where it will end. An upload is running
     * while `at` is below `to`. */
    struct client_upload {
        uint64_t from, at, to;
    } upload;
    struct client_filler {
        uint64_t request, size, heard_ms;
    } filler; /* the padding that answered the last line test, and when it arrived */
};

/* Call it before sending a frame of this size. */
void traffic_note_sending(struct client_traffic *traffic, const struct io_socket *socket,
                          size_t size);
/* Takes the samples for inflow.h: `ret_down` of what arrives here, and `ret_up` of what arrives at
 * the node. */
void traffic_measure(struct client_traffic *traffic, const struct io_socket *socket,
                     struct inflow_sample *ret_down, struct inflow_sample *ret_up);

#endif
