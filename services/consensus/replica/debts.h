/*
 * debts - a rate limit on how many bytes each signer adds to the ledger.
 *
 * Pure. A signer owes what its executed bundles added, and time pays the debt off. All of it
 * follows from the blocks, so validators agree even if one was away or has restarted. Times are
 * monotonic milliseconds. Limit: DEBTORS_MAX signers owe something at a time; a further one takes
 * over the smallest debt.
 */
#ifndef APM2_DEBTS_H
#define APM2_DEBTS_H

#include "common/pure/base/slot_index.h"
#include "common/pure/event/bundle.h"

#define DEBTORS_MAX 131072u

/* How many hours of its share a signer may owe. Every validator must accept what an honest one took
 * from a client, or the bundle would wait there and the leader would be blamed. So clients are
 * refused first, waiting bundles are dropped later, and other validators are refused last. */
enum debt_limit { DEBT_LIMIT_CLIENT = 4, DEBT_LIMIT_WAITING = 6, DEBT_LIMIT_PEER = 8 };

struct debts;

/* `memory` has debts_size() bytes, all zero and aligned like malloc's, and stays the caller's. */
size_t debts_size(void);
struct debts *debts_init(void *memory, const struct slot_seed *seed, uint64_t bytes_per_hour);
/* Each signer's share, for the blocks from now on. Never 0. */
void debts_set_share(struct debts *debts, uint64_t bytes_per_hour);
uint64_t debts_share(const struct debts *debts);

bool debts_exceed(const struct debts *debts, const struct key *signer, enum debt_limit limit,
                  uint64_t now_ms);

struct debts_block {
    const struct bundle_view *bundles;
    uint32_t n_bundles;
    struct span codes; /* as in struct executed */
    int64_t made_ms;   /* below 0 if the block was made before this host started */
};

/* Bundles that an earlier block held already. Their signers are not charged again. */
struct debts_repeats {
    uint32_t bundles;
    uint64_t bytes;
};

/* Charges the signers of an executed block. A debt follows its actor to a rotated key. */
struct debts_repeats debts_charge(struct debts *debts, const struct debts_block *block);

/* Nobody owes anything any more. */
void debts_forgive(struct debts *debts);

/* A debt as it is saved, or told to a node that joins. */
struct debt_item {
    struct key actor;
    struct key former; /* its key before; else `actor` */
    uint64_t owed_us;
};

/* The two keys, and the time big-endian. */
#define DEBT_ITEM_BYTES 72u
void debt_item_encode(const struct debt_item *item, uint8_t ret_bytes[DEBT_ITEM_BYTES]);
struct debt_item debt_item_decode(const uint8_t *bytes);

/* All that owe something at that time: start with *cursor = 0. */
bool debts_next(const struct debts *debts, int64_t now_ms, uint32_t *cursor,
                struct debt_item *ret_item);
/* Adds to what the item's keys owe at that time. */
void debts_add(struct debts *debts, const struct debt_item *item, int64_t now_ms);

#endif
