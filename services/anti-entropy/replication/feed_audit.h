/*
 * feed_audit - reads this node's feeds again, and has damaged ones fetched anew.
 *
 * A database can lose or change rows: a disk does, and people do. Nobody would notice, as nodes
 * compare heads only. So each chunk is read and hashed as if a peer had sent it: from the start on,
 * and again every FEED_AUDIT_PERIOD_MS. The columns beside a record, by which readers find it, are
 * compared with the record. A feed is fetched again from its first damaged chunk on, once a peer
 * has shown that it has everything that is here. Only rows that differ are written.
 */
#ifndef APM2_FEED_AUDIT_H
#define APM2_FEED_AUDIT_H

#include "common/pure/feed/feed.h"
#include "services/anti-entropy/replication/replicator.h"

#define FEED_AUDIT_PERIOD_MS 3600000u
/* Between two chunks, so that an audit takes little of the database's time. */
#define FEED_AUDIT_PAUSE_MS 20u

struct feed_audit {
    /* Borrowed. */
    const struct feed_roster *roster;
    struct feed_store *store;
    struct replicator *replicator;

    uint32_t at;                       /* the feed being read, among the slots */
    struct feed_edge edge;             /* of what was read of it */
    uint8_t head[FEED_HEAD_BYTES_MAX]; /* that covers the edge */
    size_t head_size;                  /* 0: none is known */
    bool is_stale;                     /* the feed was set back during the read */
    bool is_reading;
    uint64_t due_ms;
    struct feed *damaged; /* waits until it may be fetched anew; nullptr: none */
    uint64_t found_ms;
    uint64_t n_damaged; /* since the start */
};

void feed_audit_turn(struct feed_audit *audit, uint64_t now_ms);
uint64_t feed_audit_deadline_ms(const struct feed_audit *audit);
/* How long a damaged feed has waited to be fetched again; 0: none waits. */
uint64_t feed_audit_wait_ms(const struct feed_audit *audit, uint64_t now_ms);

/* An anchor has changed the feed, so what is known of it no longer holds. */
void feed_audit_leave(struct feed_audit *audit, const struct feed *feed);

#endif
