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
    int64_t id;                  /* must be the first member, for etcd_id_order */
    struct list_link link;       /* its entry in the stream's list of watchers */
    struct list_link in_blocked; /* its entry in the list of watchers that wait for room */
    struct etcd_request *request;
    int64_t start_revision; /* as the client gave it */
    /* The client's options: the filters NOPUT and NODELETE, progress notifications, and whether one
     * revision may be split into several messages. */
    bool drops_puts, drops_deletes, wants_progress, takes_fragments;
    bool has_ended;      /* it sends no more events, and only waits to be cancelled */
    bool has_run;        /* its cursor has been able to read, despite the mirror's load */
    bool has_sent;       /* it has sent events since a progress notification was last considered */
    uint64_t sent_up_to; /* the `whole_at` of the last sent batch; no sent event is newer */
    struct etcd_arena arena;
    struct key_form form; /* how to turn object names back into the client's keys */
    struct etcd_cursor cursor;
};

/* The owner still has to set the cursor's `wake`, and to start the cursor. */
struct etcd_watcher *etcd_watcher_new(struct etcd_request *request, const Etcd__WatchCreate *asked);
void etcd_watcher_free(struct etcd_watcher *watcher);

/* Sends a bounded number of revisions while the stream has room. Returns ETCD_CURSOR_CHANGES if it
 * has stopped although more may be waiting, and otherwise the status that has stopped it.
 * `ret_batch` has the details of ETCD_CURSOR_COMPACTED and ETCD_CURSOR_FAILED. */
enum etcd_cursor_status etcd_watcher_send(struct etcd_watcher *watcher,
                                          struct etcd_batch *ret_batch);

#endif
