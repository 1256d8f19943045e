/*
 * replicator - runs the exchange of feeds (core/exchange.h) with real peers and the real store.
 *
 * Messages and the store's answers go into that core, and its actions are executed here. The worker
 * is told whenever a feed's durable position changes.
 */
#ifndef APM2_ANTI_ENTROPY_REPLICATOR_H
#define APM2_ANTI_ENTROPY_REPLICATOR_H

#include "common/pure/base/hlc.h"
#include "services/anti-entropy/channel/channel.h"
#include "services/anti-entropy/peers/peers.h"
#include "services/anti-entropy/replication/conflict_tally.h"
#include "services/anti-entropy/store/store.h"

struct replicator {
    /* Borrowed. */
    struct service_env *env;
    const struct feed_roster *roster;
    struct data_peers *peers;
    struct feed_store *store;
    struct channel *channel;
    struct conflict_tally *conflicts;

    struct hlc clock;
    struct exchange exchange;
    struct exchange_actions actions; /* of its newest step */
    struct serving_peer {
        struct replicator *replicator;
        uint32_t peer;
    } servings[VALIDATORS_MAX];
};

/* One input for the core, its time and surroundings filled in, and what follows from it. */
void replicator_take(struct replicator *replicator, struct exchange_input *input);
/* Sets why each of its records is held for good, if it is. */
void replicator_mark_held(struct replicator *replicator, struct batch *batch);
/* The batch is durable. */
void replicator_written(struct replicator *replicator, const struct batch *batch);

/* The feed has just been marked as forked, because of this head. */
void replicator_report_fork(struct replicator *replicator, struct feed *feed,
                            struct span other_head);
/* After the feed's durable position has changed. */
void replicator_tell_feed(struct replicator *replicator, const struct feed *feed);

/* Has the store make a change that is no run of records. */
void replicator_amend(struct replicator *replicator, enum batch_kind kind, struct feed *feed);

void replicator_on_digest(struct replicator *replicator, uint32_t from,
                          const struct wire_digest *message);
void replicator_on_frontier(struct replicator *replicator, uint32_t from,
                            const struct wire_frontier *message);
void replicator_on_want(struct replicator *replicator, uint32_t from,
                        const struct wire_want *message);
void replicator_on_chunk(struct replicator *replicator, uint32_t from,
                         const struct wire_chunk *message);

#endif
