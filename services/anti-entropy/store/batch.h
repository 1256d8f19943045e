/*
 * batch - records that one feed receives in one transaction, with the head that covers them.
 *
 * Made from this node's observations (observation_writer.c) or from a peer's chunk
 * (core/believe.c), handed to the store, and destroyed after `done`. Owns all its bytes. Limits:
 * CHUNK_RECORDS_MAX records of CHUNK_BYTES_MAX together; one record always fits.
 */
#ifndef APM2_ANTI_ENTROPY_BATCH_H
#define APM2_ANTI_ENTROPY_BATCH_H

#include "common/platform/os/buf.h"
#include "common/pure/base/list.h"
#include "services/anti-entropy/core/feeds.h"

enum batch_kind {
    BATCH_RECORDS,
    BATCH_MEND, /* records of which damaged copies may be stored */
    /* Changes without records, which take effect in the same order. */
    BATCH_FORK,
    BATCH_RESET, /* the feed ends at `edge`, and is not forked */
    BATCH_RETIRE,
    BATCH_GAP,     /* without a feed: every cursor so far has missed records */
    BATCH_BARRIER, /* without a feed: only `done` is called */
};

struct batch {
    enum batch_kind kind;
    struct feed *feed; /* borrowed; a feed stays until its BATCH_RETIRE is done */
    uint64_t first_seq;
    uint32_t n;
    struct feed_edge edge; /* the feed's, with these records */
    struct buf records;    /* one after the other */
    uint8_t held[CHUNK_RECORDS_MAX];
    uint8_t head[FEED_HEAD_BYTES_MAX];
    size_t head_size;
    uint64_t first_arrival; /* set by the store, once */
    void (*done)(void *context, struct batch *batch);
    void *context;
    struct list puts; /* writers that wait for an answer; none for a chunk */
    uint32_t n_puts;
    bool is_unasked;       /* the database has yet to say what its puts replace */
    struct list_link link; /* in the store's queue */
};

struct batch *batch_new(struct feed *feed);
struct batch *batch_of_change(enum batch_kind kind, struct feed *feed);
void batch_destroy(struct batch **batch);

struct span batch_head(const struct batch *batch);

#endif
