/*
 * control - apm2d's own socket, <dir>/apm2d.sock, to start and stop processes.
 *
 * SOCK_SEQPACKET. One `query` message in a packet is answered by one `answer`, whose body is
 * the state afterwards: {"pid", "nodes": [{"name", "want", "services": [...]}]}. Verbs:
 *
 *   status               changes nothing
 *   start|stop|restart   {"nodes": [names], "services": [names]}; all nodes when none is
 *                        named, whole nodes when no service is; answered at once
 *   add                  the nodes and gateways that a development cluster has got since
 *   down                 stops everything, then ends apm2d
 *
 * NOT_FOUND: an unknown name. REJECTED: a service of a node that is down. No ZeroMQ, because
 * the supervisor forks. Mode 0600: root or the owner.
 */
#ifndef APM2_CONTROL_H
#define APM2_CONTROL_H

#include "common/platform/os/explain.h"
#include "common/platform/os/loop.h"
#include "services/apm2d/process_table_read.h"

#define CONTROL_CLIENTS_MAX 16u

struct control {
    char path[256];
    struct loop *loop;
    struct process_table *table;
    const struct process_table_source *source; /* the owner sets it, for `add` */
    int listener;
    int clients[CONTROL_CLIENTS_MAX]; /* -1 = free */
    bool is_ending;                   /* `down` was asked for */
};

[[nodiscard]] enum apm_err control_start(struct control *control, struct loop *loop,
                                         struct process_table *table, const char *dir,
                                         struct error_detail *ret_detail);
void control_stop(struct control *control);

/* Once a second or so: listens anew if the socket was removed, as by a cleaner of temporary
 * directories. */
void control_keep_path(struct control *control);

#endif
