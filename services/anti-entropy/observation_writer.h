/*
 * observation_writer - writes this node's observations into its own feeds.
 *
 * An observation waits in the queue, is joined with others of its namespace into one batch
 * under one signed head, and is answered when the batch is durable. One batch of a feed is
 * under way at a time, so that whatever arrives meanwhile shares the next. Limits for each
 * share: OBSERVATION_WRITER_MAX, OBSERVATION_WRITER_BYTES_MAX; beyond them the answer is BUSY.
 */
#ifndef APM2_OBSERVATION_WRITER_H
#define APM2_OBSERVATION_WRITER_H

#include "common/pure/feed/feed_share.h"
#include "common/pure/wire/wire.h"
#include "common/platform/os/explain.h"

#define OBSERVATION_WRITER_MAX 8192u
#define OBSERVATION_WRITER_BYTES_MAX (16u * MIB)
#define ROUTE_BYTES_MAX 255u

struct anti_entropy;
struct batch;
struct feed;

/* Who asked, over the local socket. */
struct asker {
    uint8_t route[ROUTE_BYTES_MAX];
    uint8_t route_size;
    uint64_t request;
    bool is_relayed; /* a report: `request` is its ticket in relayed.h */
    bool makes_room; /* it only removes */
};

/* One observation that waits to be written. */
struct put {
    struct asker asker;
    bool is_looking; /* whether the store has it already */
    uint64_t seq;    /* in its batch */
    struct hash id;  /* likewise */
    uint64_t place;  /* likewise: among the versions of its value */
    struct wire_observe_put what;
    struct put *next;
    size_t size;
    uint8_t bytes[]; /* what `what` borrows from */
};

struct observation_writer {
    struct put *queue; /* oldest first */
    struct put **queue_end;
    uint32_t n;
    struct observation_load {
        uint32_t n;
        size_t bytes;
    } loads[SHARE_END];           /* what waits for each share */
    uint64_t reserved[SHARE_END]; /* the most that observations without a record yet will take */
    uint32_t n_looking;           /* batches that look for what they replace */
    uint32_t n_unasked;           /* of these, the database was not asked yet */
};

void observation_writer_init(struct observation_writer *writer);
void observation_writer_release(struct observation_writer *writer);

/* Answers now when it is refused. */
void observation_writer_take(struct anti_entropy *entropy, const struct asker *asker,
                             const struct wire_observe_put *put);
/* Makes batches of what waits. */
void observation_writer_turn(struct anti_entropy *entropy);
/* The batch is durable: its writers get their answers. */
void observation_writer_settle(struct anti_entropy *entropy, struct batch *batch);

/* observation_check.c. `room` is what the observation takes of its share. */
WARN_UNUSED enum apm_err observation_check(const struct anti_entropy *entropy,
                                           const struct asker *asker,
                                           const struct wire_observe_put *what, uint64_t room,
                                           struct error_detail *ret_detail);

#endif
