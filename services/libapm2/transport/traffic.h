/*
 * traffic - what has passed one connection, and how far its large frames have come.
 */
#ifndef APM2_TRAFFIC_H
#define APM2_TRAFFIC_H

#include "common/pure/fetch/inflow.h"
#include "services/libapm2/base/io.h"
#include "services/libapm2/base/timing.h"

struct client_traffic {
    struct round_trip trip; /* of requests that a node answers at once */
    uint64_t heard_ms;
    uint64_t unanswered_ms; /* the first send since then; 0: there was none */
    uint64_t unanswered_bytes;
    /* The bytes that the node had acknowledged when much was sent, has now, and will have at the
     * end. The upload is over when `at` has reached `to`. */
    struct client_upload {
        uint64_t from, at, to;
    } upload;
    struct client_filler {
        uint64_t request, size, heard_ms;
    } filler; /* the answer to the last line test */
};

/* Before a frame of this size is sent. */
void traffic_note_sending(struct client_traffic *traffic, const struct io_socket *socket,
                          size_t size);
/* For inflow.h: what is arriving here, and what is arriving at the node. */
void traffic_measure(struct client_traffic *traffic, const struct io_socket *socket,
                     struct inflow_sample *ret_down, struct inflow_sample *ret_up);

#endif
