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

#include "common/platform/os/explain.h"
#include "common/pure/base/list.h"
#include "common/pure/feed/feed_share.h"
#include "common/pure/wire/wire.h"
#include "services/anti-entropy/replication/replicator.h"
#include "services/anti-entropy/replication/shares.h"

#define OBSERVATION_WRITER_MAX 8192u
#define OBSERVATION_WRITER_BYTES_MAX (16u * MIB)
#define ROUTE_BYTES_MAX 255u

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
    struct list_link link; /* in the writer's queue, or in its batch */
    size_t size;
    uint8_t bytes[]; /* what `what` borrows from */
};

struct observation_writer {
    /* Borrowed. */
    struct service_env *env;
    const struct feed_roster *roster;
    struct feed_store *store;
    struct replicator *replicator;
    const struct shares *shares;

    /* Gets the answers for relayed reports. */
    void (*settled)(void *context, uint64_t ticket, enum apm_err err,
                    const struct wire_observe_put_reply *reply);
    void *context;

    struct list queue; /* of puts, the oldest first */
    uint32_t n;
    struct observation_load {
        uint32_t n;
        size_t bytes;
    } loads[SHARE_END];           /* what waits for each share */
    uint64_t reserved[SHARE_END]; /* the most that observations without a record yet will take */
    uint32_t n_looking;           /* batches that look for what they replace */
    uint32_t n_unasked;           /* of these, the database was not asked yet */
};

void observation_writer_release(struct observation_writer *writer);

/* Answers now when it is refused. */
void observation_writer_take(struct observation_writer *writer, const struct asker *asker,
                             const struct wire_observe_put *put);
/* Makes batches of what waits. */
void observation_writer_turn(struct observation_writer *writer);

/* observation_check.c. `room` is what the observation takes of its share. */
[[nodiscard]] enum apm_err observation_check(const struct observation_writer *writer,
                                             const struct asker *asker,
                                             const struct wire_observe_put *what, uint64_t room,
                                             struct error_detail *ret_detail);

#endif
