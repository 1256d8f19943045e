/*
 * block_fetcher - fetches the committed blocks that this node's consensus lacks.
 *
 * core/catch_up.c decides; this executes its actions: requests to peers, and questions to consensus
 * over its local socket. It keeps the ranges that wait for consensus.
 */
#ifndef APM2_ANTI_ENTROPY_BLOCK_FETCHER_H
#define APM2_ANTI_ENTROPY_BLOCK_FETCHER_H

#include "common/platform/service/sibling.h"
#include "common/pure/wire/wire.h"
#include "services/anti-entropy/core/catch_up.h"

struct anti_entropy;

struct block_fetcher {
    struct sibling_client *consensus;
    struct catch_up run;
    /* The range message in each slot that is READY, owned. */
    struct kept_range {
        uint8_t *frame;
        size_t size;
    } kept[CATCH_UP_SLOTS];
};

enum apm_err block_fetcher_start(struct anti_entropy *entropy);
void block_fetcher_stop(struct anti_entropy *entropy);
/* Any message of a peer has arrived. */
void block_fetcher_heard(struct anti_entropy *entropy, uint32_t peer);
void block_fetcher_turn(struct anti_entropy *entropy);

#endif
