/*
 * etcd_watcher - one watch of a client's stream, which sends the changes of its range as events.
 *
 * calls/etcd_watch.c creates a watcher for each request to watch, starts its cursor, and calls
 * etcd_watcher_send whenever the cursor wakes or the stream has room again.
 */
#ifndef APM2_ETCD_WATCHER_H
#define APM2_ETCD_WATCHER_H

#include "services/gateway/etcd/steps/etcd_cursor.h"
#include "services/gateway/etcd/request/etcd_request.h"

struct etcd_watcher {
    int64_t id; /* must be the first member, for etcd_id_order */
    struct list_link link;
    struct list_link in_blocked; /* while it waits for room in its stream */
    struct etcd_request *request;
    int64_t start_revision; /* as the client gave it */
    bool drops_puts, drops_deletes, wants_progress, takes_fragments;
    bool has_ended;      /* it only waits to be cancelled */
    bool has_run;        /* it has got past waiting for the mirror's load at least once */
    bool has_sent;       /* it has sent events since the last check for progress */
    uint64_t sent_up_to; /* no sent event is newer; valid for etcd_cursor_reach */
    struct etcd_arena arena;
    struct key_form form;
    struct etcd_cursor cursor;
};

/* The caller still has to set the cursor's `wake`, and to start the cursor. */
struct etcd_watcher *etcd_watcher_new(struct etcd_request *request, const Etcd__WatchCreate *asked);
void etcd_watcher_free(struct etcd_watcher *watcher);

/* Sends a bounded number of revisions while the stream has room. Returns the cursor's last
 * status. */
enum etcd_cursor_status etcd_watcher_send(struct etcd_watcher *watcher,
                                          struct etcd_batch *ret_batch);

#endif
