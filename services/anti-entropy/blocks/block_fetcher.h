/*
 * block_fetcher - fetches the committed blocks that this node's consensus lacks.
 *
 * common/pure/fetch/block_fetch.h and core/catch_up.h decide. This sends the requests to peers, and
 * the questions to consensus over its local socket. It keeps the ranges that wait for consensus.
 */
#ifndef APM2_ANTI_ENTROPY_BLOCK_FETCHER_H
#define APM2_ANTI_ENTROPY_BLOCK_FETCHER_H

#include "common/platform/service/sibling.h"
#include "common/pure/wire/wire.h"
#include "services/anti-entropy/core/catch_up.h"
#include "services/anti-entropy/peers/peers.h"

struct block_fetcher {
    /* Borrowed. */
    struct service_env *env;
    const struct feed_roster *roster;
    struct data_peers *peers;

    struct sibling_client *consensus;
    struct catch_up run;
    /* The range message in each slot that is ready, owned. */
    struct kept_range {
        uint8_t *frame;
        size_t size;
    } kept[BLOCK_FETCH_SLOTS];
};

enum apm_err block_fetcher_start(struct block_fetcher *fetcher);
void block_fetcher_stop(struct block_fetcher *fetcher);
/* Any message of a peer has arrived. */
void block_fetcher_heard(struct block_fetcher *fetcher, uint32_t peer);
void block_fetcher_turn(struct block_fetcher *fetcher);

void block_fetcher_on_range(struct block_fetcher *fetcher, uint32_t from,
                            const struct wire_range *message);
void block_fetcher_on_pruned(struct block_fetcher *fetcher, uint32_t from,
                             const struct wire_pruned *message);

#endif
