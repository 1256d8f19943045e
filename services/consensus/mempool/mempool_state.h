/*
 * mempool_state - the inside of a mempool. For mempool*.c only.
 */
#ifndef APM2_MEMPOOL_STATE_H
#define APM2_MEMPOOL_STATE_H

#include "common/pure/base/ring.h"
#include "services/consensus/mempool/fair_queue.h"
#include "services/consensus/mempool/mempool.h"
#include "services/consensus/mempool/mempool_share.h"

/* Expiry heights wrap around a wheel: wider than any expiry is ahead. */
#define WHEEL_BUCKETS 16384u

enum entry_state {
    ENTRY_FREE,
    ENTRY_WANTED,    /* a marked block lists it; no body */
    ENTRY_LIVE,      /* with its body */
    ENTRY_COMMITTED, /* no body; a marked block may list it again and want one */
};

struct mempool_entry {
    struct hash id;
    enum entry_state state;
    bool is_from_peer;
    bool is_config, is_renewal;
    bool is_spreading, is_held_back;
    bool is_committed; /* LIVE: its body is here only for blocks that list it again */
    bool is_executed;  /* likewise, and it is to be forgotten when they let go */
    uint32_t origin;   /* slots of shares */
    uint32_t actor;
    uint32_t tenant;
    uint64_t held;     /* bit per marked block */
    uint64_t holders;  /* LIVE: bit per validator known to have it */
    uint64_t sent;     /* likewise: bit per validator that was sent the body */
    uint64_t repeated; /* likewise, again since the last offer or block */
    uint32_t n_offers; /* LIVE */
    struct body *body;
    uint64_t nonce;
    uint32_t cost;
    uint64_t expiry_height;
    uint64_t received_ms;
    uint64_t ready_ms; /* likewise, or when it was released */
    uint64_t resent_ms;
};

struct mempool_block {
    struct hash id;
    bool is_used;
    uint32_t n;      /* distinct bundles it lists */
    uint32_t n_live; /* of them here */
};

struct mempool_load {
    uint32_t bundles;
    uint64_t bytes;
    uint64_t cost;
};

enum mempool_lane { LANE_OTHERS, LANE_RENEWALS, LANES };

struct key_turn {
    struct fair_account account;
    struct mempool_load load; /* of its requests in this round */
};

/* What a leader remembers between its blocks. An account lasts while any of its bundles is here. */
struct mempool_turns {
    struct fair_queue queue;
    struct key_turn (*of_keys)[LANES];        /* by the slot in `actors` */
    struct fair_account (*of_tenants)[LANES]; /* by the slot in `tenants` */
    struct hash reserved;                     /* goes first in the next block */
    struct hash oldest;
    uint64_t oldest_last_round; /* the last that may pass it over */
};

/* A tenant's name in a table of shares. */
static inline struct key mempool_tenant_key(uint32_t tenant)
{
    struct key key = {{0}};

    memcpy(key.b, &tenant, sizeof(tenant));
    return key;
}

/* A bundle is looked up many times in a row, and hashed only the first time. */
struct last_id {
    struct hash id;
    uint32_t hash; /* in the index */
};

struct mempool {
    struct mempool_limits limits;
    uint32_t committed_max; /* ids remembered */

    struct mempool_entry *entries;
    struct slot_index index;
    struct last_id *last_id; /* apart, because lookups change it */
    struct mempool_shares origins;
    struct mempool_shares actors;
    struct mempool_shares tenants;
    struct mempool_share clients; /* all of them together */
    struct mempool_share offered; /* what has been offered at least once */
    const struct debts *debts;
    struct mempool_turns turns;
    struct held_back {
        uint32_t n;
        uint64_t holders; /* of all those among them that are spreading */
    } *held_back;         /* by the slot in `actors` */
    bool may_release;
    uint32_t n_blocks;
    struct mempool_block blocks[MEMPOOL_BLOCKS_MAX];
    uint32_t *listed; /* slots of block i's bundles: from i * BLOCK_BUNDLES_MAX */

    uint32_t entries_max;
    uint32_t n_touched;      /* entries beyond were never used: an idle pool stays small */
    struct ring_link *order; /* by slot, for the next three rings */
    uint32_t free;           /* those used before */
    uint32_t live;           /* by arrival */
    uint32_t committed;      /* by commit */
    uint32_t first_unsent;   /* in live: the first not resent yet */

    uint32_t n_live;
    uint32_t n_config; /* of them */
    uint32_t n_wanted;
    uint32_t n_committed;
    uint32_t n_shared; /* entries that several marked blocks list */
    uint64_t bytes;
    uint64_t cost;

    uint64_t height;               /* of the chain */
    uint64_t wheel_at;             /* buckets up to this height are empty */
    uint32_t wheel[WHEEL_BUCKETS]; /* a ring of live entries each, the newest first */
    struct ring_link *wheel_links; /* by slot */
};

/* The live entry that came after this one. SLOT_NONE: it is the newest. */
static inline uint32_t mempool_next_live(const struct mempool *pool, uint32_t slot)
{
    return ring_next(pool->order, pool->live, slot);
}

uint32_t mempool_entry_find(const struct mempool *pool, const struct hash *id);
uint32_t mempool_entry_new(struct mempool *pool, const struct hash *id, enum entry_state state);
void mempool_entry_free(struct mempool *pool, uint32_t slot);

/* Its body comes: from WANTED, or from COMMITTED, which stays noted. */
void mempool_entry_unwant(struct mempool *pool, uint32_t slot);
/* To LIVE, from new or after mempool_entry_unwant. */
void mempool_entry_fill(struct mempool *pool, uint32_t slot, const struct mempool_item *item);
/* From LIVE to no body; the caller says what it is now. */
void mempool_entry_empty(struct mempool *pool, uint32_t slot);
/* No body and not remembered: WANTED while a block lists it, else free. */
void mempool_entry_want(struct mempool *pool, uint32_t slot);

/* Decides whether a live entry is held back, after all earlier ones of its key. */
void mempool_entry_hold_back(struct mempool *pool, struct mempool_entry *entry);

/* What no block lists any more, of a committed bundle: its body goes, its id is remembered. */
void mempool_remember(struct mempool *pool, uint32_t slot);

/* After a block has let go of the entry: frees it if it may not stay. */
void mempool_settle(struct mempool *pool, uint32_t slot);

/* Is there room for a LIVE entry that came beyond the limits? */
bool mempool_may_stay(const struct mempool *pool, const struct mempool_entry *entry);

/* The block's number, MEMPOOL_BLOCKS_MAX if it is not marked. */
uint32_t mempool_block_find(const struct mempool *pool, const struct hash *block);

#endif
