/*
 * mempool - verified bundles that no committed block holds yet.
 *
 * A data structure: no I/O, no clock (times are given), one thread. All its memory
 * is taken at mempool_new except the bodies, of which it holds one reference each.
 *
 * A bundle is *held* by every block of the chain window that lists it (mempool_mark).
 * Blocks of several branches may hold it at once, so what may be proposed is asked
 * for a chain of ancestors, never in general: a bundle in a losing block is pending
 * at once on the winning branch. Blocks may list bundles that are not here yet; such
 * a bundle is *wanted* and is admitted beyond every limit when it comes.
 *
 * A block may also list a bundle that is committed already: execution judges repeats, no
 * vote does. The mempool remembers committed bundles only to keep them from being proposed
 * again until the executed state knows them (mempool_forget).
 *
 * Each validator has a part of the room for what it takes from clients, and that part is as large
 * at every other validator. So honest ones hold the same bundles, however many are refused.
 *
 * Nothing costs more than O(1) a bundle, except that pending steps over the bundles held by
 * ancestors, and that pick visits all and sorts those at the front of each key's queue.
 */
#ifndef APM2_MEMPOOL_H
#define APM2_MEMPOOL_H

#include "common/pure/base/ids.h"
#include "common/pure/base/limits.h"
#include "common/pure/base/slot_index.h"
#include "common/pure/event/bundle.h"
#include "services/consensus/mempool/body.h"
#include "services/consensus/mempool/mempool_share.h"
#include "services/consensus/replica/debts.h"

struct mempool;

/* Blocks that may be marked at a time: the chain window and room for its forks. */
#define MEMPOOL_BLOCKS_MAX 64u

struct mempool_limits {
    uint32_t bundles_max;        /* 1..MEMPOOL_BUNDLES_MAX */
    uint64_t bytes_max;          /* ..MEMPOOL_BYTES_MAX */
    uint32_t client_bundles_max; /* of one client (origin) */
    uint64_t client_bytes_max;
    uint32_t part_bundles_max; /* that one validator passed on; as many of all clients here */
    uint64_t part_bytes_max;
    uint32_t actor_bundles_max; /* signed by one key: above this, clients are refused */
    uint64_t actor_bytes_max;
    uint32_t offered_bundles_max; /* at a time (mempool_resend) */
    uint64_t offered_bytes_max;
    uint64_t small_bytes_max;    /* an actor's only bundle fits a full part, if no larger */
    uint64_t expiry_heights_max; /* of genesis: ..BUNDLE_EXPIRY_HEIGHTS_MAX */
};

/* The limits of a node that has set nothing: no client or actor takes more than an
 * eighth, no validator more than a quarter. */
struct mempool_limits mempool_limits_default(void);

/* The replica has moved, before any bundle came: borrows its debts in place of the first ones. */
void mempool_set_debts(struct mempool *pool, const struct debts *debts);
/* Borrows `debts`, by which it refuses signers that have used up their share of the ledger. */
struct mempool *mempool_new(const struct mempool_limits *limits, const struct debts *debts,
                            const struct slot_seed *seed);
/* New shares of clients, validators and actors (SIGHUP). What waits already stays; the
 * totals, by which memory was taken, and the chain's limit do not change. */
void mempool_set_shares(struct mempool *pool, const struct mempool_limits *limits);
/* Also drops the bodies. nullptr is fine. */
void mempool_destroy(struct mempool **pool);

struct mempool_item {
    struct hash id;
    struct body *body;
    struct key origin;
    bool is_from_peer;
    struct key actor;
    uint32_t tenant; /* the actor's: authority_branch_of */
    uint64_t nonce;
    uint32_t cost;          /* of its execution (cost.h) */
    bool is_config;         /* changes the validators: needs a block of its own */
    bool is_renewal;        /* only extends leases: has reserved room and turns of its own */
    bool is_spreading;      /* large, and no quorum is known to hold it yet (PROPOSE 6) */
    bool is_alone;          /* set by mempool_look: its signer has no other bundle here */
    uint64_t expiry_height; /* the highest block it may stand in */
    uint64_t received_ms;   /* monotonic, never below an earlier one's */
};

enum mempool_verdict {
    MEMPOOL_ADDED,
    MEMPOOL_DUPLICATE,      /* here already */
    MEMPOOL_COMMITTED,      /* in a committed block, and not yet forgotten */
    MEMPOOL_EXPIRED,        /* no coming block may hold it */
    MEMPOOL_EXPIRY_TOO_FAR, /* over expiry_heights_max ahead */
    MEMPOOL_BUSY_BUNDLES,   /* bundles_max */
    MEMPOOL_BUSY_BYTES,     /* bytes_max */
    MEMPOOL_BUSY_CLIENTS,   /* the part of all this node's clients */
    MEMPOOL_BUSY_ORIGIN,    /* the sender's share */
    MEMPOOL_BUSY_ACTOR,     /* the signer's share */
    MEMPOOL_BUSY_TENANT,    /* the share of all keys below the signer's delegate */
    MEMPOOL_BUSY_LEDGER,    /* the signer's share of what an hour adds to the ledger */
};

const char *mempool_verdict_text(enum mempool_verdict verdict);

/* ADDED takes one reference of item->body; the caller keeps its own. */
enum mempool_verdict mempool_add(struct mempool *pool, const struct mempool_item *item);

/* Is there room for a new bundle? ADDED, or the BUSY_ that says why not. Needs only the item's
 * body, origin, is_from_peer, is_renewal, actor and tenant, so it can be asked before a signature
 * is checked. */
enum mempool_verdict mempool_judge_room(const struct mempool *pool,
                                        const struct mempool_item *item);

/* What mempool_add would say of an id before its signature is checked: DUPLICATE,
 * COMMITTED, or ADDED for one that is new here. */
enum mempool_verdict mempool_seen(const struct mempool *pool, const struct hash *id);

/* Does a marked block list it, and its body is not here? */
bool mempool_is_wanted(const struct mempool *pool, const struct hash *id);

/* The bundle is not worth a place in a block any more. False: it stays, because a marked
 * block lists it, or it is not here. */
bool mempool_drop(struct mempool *pool, const struct hash *id);

/* Has its signer used up its share of the ledger, so that other validators may refuse the bundle?
 * Then no leader owes it a place. */
bool mempool_is_overdrawn(const struct mempool *pool, const struct hash *id, uint64_t now_ms);

/* Validators known to have the bundle, as bits; all of them when it does not wait here. */
uint64_t mempool_holders(const struct mempool *pool, const struct hash *id);
void mempool_note_holder(struct mempool *pool, const struct hash *id, uint32_t validator);

/* A bundle that is spreading is *held back*: it is neither picked nor pending. So are the later
 * bundles of its key, except renewals and those that somebody holds without it. This frees those
 * that `n_needed` of `validators` hold. It visits all bundles, but only after something has
 * happened to one that is held back. */
void mempool_release(struct mempool *pool, uint64_t validators, uint32_t n_needed, uint64_t now_ms);

/* Validators to which this node has sent the body. */
uint64_t mempool_sent(const struct mempool *pool, const struct hash *id);
void mempool_note_sent(struct mempool *pool, const struct hash *id, uint64_t validators);

/* May a body that the validator has lost be sent to it again? Once after each offer, and once
 * for each block that lists it. */
bool mempool_take_repeat(struct mempool *pool, const struct hash *id, uint32_t validator);

/* Validators have other numbers now: nothing is known of who has what. */
void mempool_forget_holders(struct mempool *pool);

/* The body, borrowed; nullptr: not here. body_ref it to keep it. */
struct body *mempool_body(const struct mempool *pool, const struct hash *id);

/* All that is known of one; item->body borrowed. False: not here. */
bool mempool_look(const struct mempool *pool, const struct hash *id, struct mempool_item *ret_item);

/* Where the chain stands on which something is to be proposed: the marked blocks from
 * the newest back to the first uncommitted one. Unmarked blocks among them are ignored. */
struct mempool_chain {
    const struct hash *blocks;
    uint32_t n;
};

struct mempool_budget {
    uint32_t bundles_max; /* ..BLOCK_BUNDLES_MAX */
    uint64_t bytes_max;
    uint64_t cost_max;
    uint64_t height;   /* of the block to be built: what may not stand there stays out */
    uint32_t patience; /* the oldest bundle may be passed over by so many blocks after this one */
};

/* Is asked about each bundle whose turn has come. True: it has called mempool_drop for it. */
struct mempool_filter {
    bool (*drops)(void *context, const struct hash *id);
    void *context;
};

/* Chooses the bundles of the next block on `chain`, charges their keys and tenants for them
 * (fair_queue.h), and returns how many there are. `filter` may be nullptr.
 *
 * Renewals have accounts of their own, so that a lease does not run out behind its tenant's other
 * work. Apart from that, a key's bundles keep their order. The chosen ones are listed in their
 * order of arrival, because a renewal may depend on an earlier bundle. A bundle that exceeds the
 * budget gets a block of its own. Changes of the validators are left out. */
uint32_t mempool_pick(struct mempool *pool, const struct mempool_chain *chain,
                      const struct mempool_budget *budget, const struct mempool_filter *filter,
                      struct hash *ret_ids);

struct mempool_pending {
    bool any;           /* bundles wait that no block of the chain holds */
    struct hash oldest; /* the first of them */
    uint64_t oldest_ms; /* it came then, or was held back until then ... */
    uint64_t resent_ms; /* ... and was resent then; 0 = not yet */
    bool has_config;    /* besides, one waits that needs a block of its own: the oldest ... */
    struct hash config;
    uint64_t config_ms; /* ... which came then */
};

void mempool_look_pending(const struct mempool *pool, const struct mempool_chain *chain,
                          struct mempool_pending *ret_pending);

/* A block entered the window. Ids not here become wanted. False: MEMPOOL_BLOCKS_MAX are
 * marked already. Marking a marked block again changes nothing. */
bool mempool_mark(struct mempool *pool, const struct hash *block, const struct hash *ids,
                  uint32_t n_ids);

/* The block left the window without being committed. Unknown ones are ignored. */
void mempool_unmark(struct mempool *pool, const struct hash *block);

/* How many different bundles a marked block lists. */
uint32_t mempool_n_listed(const struct mempool *pool, const struct hash *block);

/* How many bodies of a marked block are not here. 0 also for an unmarked one. */
uint32_t mempool_n_missing(const struct mempool *pool, const struct hash *block);

/* Up to `max` ids of them, in the block's order; returns how many. */
uint32_t mempool_missing(const struct mempool *pool, const struct hash *block, struct hash *ret_ids,
                         uint32_t max);

/* The block is committed: unmarks it, drops the bodies that no other block lists and
 * remembers its ids. Works for unmarked blocks and unknown ids, too. */
void mempool_commit(struct mempool *pool, const struct hash *block, const struct hash *ids,
                    uint32_t n_ids);

/* The committed bundles are executed and stored: from here on the state and the store say
 * what became of them. The oldest are forgotten earlier when there are too many. */
void mempool_forget(struct mempool *pool, const struct hash *ids, uint32_t n_ids);

/* The chain has reached `height`: bundles that no higher block may hold are dropped. Up to
 * `max` of them are written to ret_gone (bodies dropped already, nullptr); returns how many.
 * Call again while it returns `max`. */
uint32_t mempool_expire(struct mempool *pool, uint64_t height, struct mempool_item *ret_gone,
                        uint32_t max);

/* Ids of bundles that came and were last offered at or before `before_ms`; notes them as
 * offered at now_ms. Up to `max`, oldest first; returns how many. From one round over all of
 * them to the next the time doubles, up to MEMPOOL_OFFER_DOUBLINGS times. Only the oldest
 * `offered_*_max` are offered, and further ones as these go: what one validator has given to this
 * one alone would otherwise fill this one's part at all others. */
#define MEMPOOL_OFFER_DOUBLINGS 4u
uint32_t mempool_resend(struct mempool *pool, uint64_t before_ms, uint64_t now_ms,
                        struct hash *ret_ids, uint32_t max);

struct mempool_size {
    uint32_t bundles;
    uint64_t bytes;
    uint64_t cost;
    uint32_t wanted;    /* bodies that marked blocks list and are not here */
    uint32_t blocks;    /* marked */
    uint64_t oldest_ms; /* when the first of them came, wherever it is listed; 0: there is none */
};

struct mempool_size mempool_size(const struct mempool *pool);

/* What the actor has here who has the most bytes; zeros: nothing waits. */
struct mempool_share mempool_busiest(const struct mempool *pool);

#endif
