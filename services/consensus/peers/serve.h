/*
 * serve - answers other validators' requests for committed ranges and single blocks.
 *
 * Reads from the store, within each asker's budget (serve_budget.h). A request beyond it is
 * dropped, and the asker turns to another validator. One below the floor is answered with `pruned`.
 */
#ifndef APM2_SERVE_H
#define APM2_SERVE_H

#include "services/consensus/driver/driver.h"
#include "services/consensus/mempool/mempool.h"
#include "services/consensus/peers/peers.h"
#include "services/consensus/store/block_pool.h"
#include "services/consensus/store/store.h"

struct server {
    /* Borrowed. */
    const struct driver *driver;
    const struct mempool *mempool;
    struct block_pool *pool;
    struct store *store;
    struct peers *peers;

    uint32_t n_serving[VALIDATORS_MAX]; /* reads of the store on a validator's behalf */
};

void serve_range(struct server *server, uint32_t to, const struct wire_range_request *request,
                 bool is_outline);
/* Charges what was read for the peer, at the rate of a busy or an idle node. */
void serve_charge(struct server *server, uint32_t to, struct serve_cost cost);
void serve_block(struct server *server, uint32_t to, const struct hash *block);

#endif
