/*
 * reporter - sends the queued reports to this node's monitor, over its local socket.
 *
 * One report is under way at a time. It is sent again until the monitor confirms that it is
 * durable there. Nothing waits for it: while the monitor does not run, the queue fills and
 * drops by its own rules. From time to time an empty report tells the monitor where to send
 * messages that other nodes received. Driven by the service's loop.
 */
#ifndef APM2_REPORTER_H
#define APM2_REPORTER_H

#include "common/platform/os/loop.h"
#include "common/pure/base/err.h"
#include "services/consensus/evidence/report_queue.h"

struct reporter;

struct reporter_config {
    void *zmq; /* context */
    struct loop *loop;
    const char *run_dir;
    uint32_t n_peers;
    /* A message that another node received; not checked yet, borrowed for the call. */
    void (*heard)(void *context, struct span message);
    void *context;
};

[[nodiscard]] enum apm_err reporter_start(const struct reporter_config *config,
                                          struct reporter **ret_reporter);
void reporter_destroy(struct reporter **reporter);

struct report_queue *reporter_queue(struct reporter *reporter);

#endif
