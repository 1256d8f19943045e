/*
 * sibling - the client of another service's local socket (admin.h).
 *
 * It carries frames; requests, repeats and time-outs are its users' business. sibling.c makes all
 * calls to ZeroMQ and the kernel for them, so a simulator can replace that file at link time.
 */
#ifndef APM2_SERVICE_SIBLING_H
#define APM2_SERVICE_SIBLING_H

#include "common/platform/service/admin.h"

/* ---- in a loop: nothing blocks, and a lost connection is made again ---- */

struct sibling_client;

struct sibling_config {
    void *zmq;         /* context */
    struct loop *loop; /* outlives the sibling */
    const char *path;  /* from admin_path; read only by sibling_open */
    /* Lets frames wait for the connection. Otherwise sibling_send fails while there is none. */
    bool queues_unconnected;
    /* Also delivers the frames that the service sent just before it ended. In return, a frame that
     * had not left by then goes to the service's next process. Not with `queues_unconnected`. */
    bool keeps_last_frames;
    uint16_t queue_max;        /* frames that wait to be sent; 0 for 1000 */
    uint16_t reconnect_ms;     /* between two attempts to connect */
    uint16_t reconnect_max_ms; /* the pause doubles up to this; 0 for a constant pause */
    /* The frame is borrowed for the call, which may send, and may close the sibling. */
    void (*received)(void *arg, struct span frame);
    void *arg;
};

/* The service need not run yet. NO_DESCRIPTORS, or CONFIG: the path is unusable. */
[[nodiscard]] enum apm_err sibling_open(const struct sibling_config *config,
                                        struct sibling_client **ret_sibling);
/* Drops the frames that still wait. Accepts a sibling that is nullptr. */
void sibling_close(struct sibling_client **sibling);

/* Returns false if there is no connection or the queue is full. */
bool sibling_send(struct sibling_client *sibling, struct span frame);

/* ---- without a loop, on any thread ---- */

/* UNREACHABLE if nobody listens on the path, or DENIED. Never waits. */
[[nodiscard]] enum apm_err sibling_probe(const char *path);

/* Connects, sends the frame and waits for the reply. With `is_once`, a connection that ends is not
 * made again, and the result is CLOSED. */
[[nodiscard]] enum apm_err sibling_exchange(const struct admin_exchange *exchange, bool is_once,
                                            struct buf *ret_frame);

#endif
