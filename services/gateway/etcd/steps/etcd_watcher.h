/*
 * etcd_watcher - one watch of a stream: sends the changes of its feed as events.
 */
#ifndef APM2_ETCD_WATCHER_H
#define APM2_ETCD_WATCHER_H

#include "services/gateway/etcd/steps/etcd_feed.h"
#include "services/gateway/etcd/request/etcd_request.h"

struct etcd_watcher {
    int64_t id; /* first, for etcd_id_order */
    struct list_link link;
    struct list_link in_blocked; /* while it waits for room in its stream */
    struct etcd_request *request;
    int64_t start_revision; /* as the client has named it */
    bool drops_puts, drops_deletes, wants_progress, takes_fragments;
    bool has_ended;      /* it waits to be cancelled */
    bool has_run;        /* it has not waited for the mirror from its start on */
    bool has_sent;       /* since the stream last cleared it */
    uint64_t sent_up_to; /* no event was newer; fit for etcd_feed_reach */
    struct etcd_arena arena;
    struct key_form form;
    struct etcd_feed feed;
};

/* Its feed lacks `wake`, and has not started. */
struct etcd_watcher *etcd_watcher_new(struct etcd_request *request, const Etcd__WatchCreate *asked);
void etcd_watcher_free(struct etcd_watcher *watcher);

/* Sends a bounded number of revisions, while the stream has room. Returns the feed's last news. */
enum etcd_feed_news etcd_watcher_send(struct etcd_watcher *watcher, struct etcd_batch *ret_batch);

#endif
