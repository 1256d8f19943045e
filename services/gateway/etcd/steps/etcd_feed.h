/*
 * etcd_feed - the changes of a range from some revision on, one whole revision at a time.
 *
 * A feed reads the mirror's log. While it is before the mirror's floor, or there is no mirror, it
 * follows the ledger, by itself or with many others (etcd_replay.h). The ledger's changes carry no
 * earlier values, so if such a feed needs one that it has not seen, it replays the range's history.
 */
#ifndef APM2_ETCD_FEED_H
#define APM2_ETCD_FEED_H

#include "services/gateway/etcd/request/etcd_memory.h"

/* For all feeds of one caller that follow the ledger. */
#define ETCD_REPLAY_MIB_MAX 64u

/* Zeroed, it is idle. Set the first five members before the start. */
struct etcd_feed {
    struct etcd_memory *memory;
    struct etcd_range range;
    bool wants_previous;
    void (*wake)(void *state); /* etcd_feed_next may have something new to say */
    void *state;

    bool lacks_bulk_room; /* its reader could not send a large change now */
    uint64_t revision;    /* all changes up to it have been given; it stands still during sleep */
    uint64_t wanted;      /* see etcd_feed_reach */

    struct etcd_sleeper sleeper;
    struct list_link link;     /* in one of the lists of struct etcd_feeds */
    struct etcd_follower *own; /* nullptr unless it follows the ledger by itself */
    size_t n_counted;
    bool is_started, is_paused, has_replayed;
    bool needs_own; /* the shared replay lacks an earlier value */
    struct timer turn, pause;
};

/* With the changes after this revision. */
void etcd_feed_start(struct etcd_feed *feed, uint64_t revision);
void etcd_feed_stop(struct etcd_feed *feed);
/* Its reader has no room, and will call etcd_feed_next when it has. Unless that is soon, the feed
 * keeps only its revision. */
void etcd_feed_pause(struct etcd_feed *feed);
/* All feeds have stopped. */
void etcd_feeds_close(struct etcd_feeds *feeds);
void etcd_feed_wake_in(struct etcd_feed *feed, uint64_t delay_ms);
/* Has it given all changes up to the revision of a sync? If not, it hurries, and wakes then. */
bool etcd_feed_reach(struct etcd_feed *feed, uint64_t revision);

/* What the load of the mirror means for a feed that would start after this revision. */
enum etcd_feed_outlook { ETCD_FEED_UNAFFECTED, ETCD_FEED_ON_LEDGER, ETCD_FEED_SILENT };
enum etcd_feed_outlook etcd_feed_outlook(const struct etcd_feed *feed, uint64_t revision);
/* It gives nothing until the load has gone further. */
bool etcd_feed_awaits_load(const struct etcd_feed *feed);

enum etcd_feed_news { ETCD_FEED_CHANGES, ETCD_FEED_NOTHING, ETCD_FEED_COMPACTED, ETCD_FEED_FAILED };

struct etcd_batch {
    /* Of one revision, and valid until the next call. Some may lie outside the range. */
    struct etcd_version *const *changes;
    size_t n;
    uint64_t whole_at;        /* at or above their revision, and fit for etcd_feed_reach */
    uint64_t oldest_revision; /* for ETCD_FEED_COMPACTED; 0: not known */
    struct etcd_error error;  /* for ETCD_FEED_FAILED */
};

/* After ETCD_FEED_CHANGES, call it again without waiting for `wake`. */
enum etcd_feed_news etcd_feed_next(struct etcd_feed *feed, struct etcd_batch *ret_batch);
/* Frees the batches that were given, unless the mirror owns them. */
void etcd_feed_forget(struct etcd_feed *feed);

#endif
