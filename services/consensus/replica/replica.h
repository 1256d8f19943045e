/*
 * replica - the executed state: everything that follows from genesis and the committed blocks.
 *
 * It holds the authority state and the ledger's heads, the validators' former cards, the signers'
 * ledger debts and the counts of blocks and events. Blocks change it through replica_apply alone,
 * whether they were just committed or are replayed at a start.
 *
 * No I/O, clock or allocation: all memory is one arena of the caller's. It knows nothing of the
 * node, so the simulator runs it, too.
 */
#ifndef APM2_REPLICA_H
#define APM2_REPLICA_H

#include "services/consensus/authority/block/execute.h"
#include "services/consensus/authority/query/fill.h"
#include "services/consensus/authority/query/queue_query.h"
#include "services/consensus/replica/debts.h"
#include "services/consensus/replica/former_cards.h"

struct replica;

/*
 * The state is saved at *points*. Work counts 1 for each record, 1 for each KiB and 10 for each
 * block. A point is a block that carries the work since genesis past a multiple of the interval,
 * which is doubled for as long as it stays within the number of entries in the state. So nodes with
 * the same interval find the same points, whenever they were started.
 */
#define STATE_INTERVAL_DEFAULT 250000u

/* A replica remembers the state roots of so many newest blocks. */
#define REPLICA_ROOTS 256u

struct replica_config {
    const struct authority_genesis *genesis;
    struct slot_seed seed;     /* a secret of this process; it changes no result */
    uint64_t ledger_per_actor; /* bytes an hour (debts.h) */
    uint64_t state_interval;   /* 0: the default */
};

/* Bytes of arena, most of them never touched. 0: the limits are out of range. */
size_t replica_size(const struct authority_limits *limits);
/* The state at height 0. `arena` has replica_size() bytes, all zero and aligned like malloc's.
 * GENESIS: the grants or schemas do not fit the limits. */
[[nodiscard]] enum apm_err replica_init(void *arena, const struct replica_config *config,
                                        struct replica **ret_replica);
void replica_set_ledger_share(struct replica *replica, uint64_t ledger_per_actor);
void replica_set_state_interval(struct replica *replica, uint64_t state_interval);

/* ---- apply ---- */

struct replica_block {
    const struct wire_header *header;  /* of the block at the replica's height + 1 */
    const struct bundle_view *bundles; /* parsed and complete, in block order */
    uint32_t n_bundles;
    int64_t made_ms; /* the block's time on the caller's monotonic clock, for the debts */
};

/* Valid until the next block begins. */
struct applied {
    const struct executed *executed;
    struct debts_repeats repeats;
    bool is_point; /* never a config block */
};

const struct applied *replica_apply(struct replica *replica, const struct replica_block *block);

/* The same in parts, so that a large block delays no vote. The bundles are borrowed until
 * replica_go_on returns the result. It executes about `n_events`; nullptr: there is more to do. */
void replica_begin(struct replica *replica, const struct replica_block *block);
const struct applied *replica_go_on(struct replica *replica, uint32_t n_events);

/* T0 has begun this epoch at the replica's height: only `next` are validators from the next block
 * on (EPOCH 7). An epoch up to replica_recovered_epoch() is ignored. */
void replica_recover(struct replica *replica, uint64_t epoch, const struct members *next);

/* ---- query ---- */

/* These four never show a partly executed block: one that has begun is executed to its end first.
 * That changes nothing that a caller could tell from them, so they take a const replica. */
uint64_t replica_height(const struct replica *replica);
struct hash replica_state_root(const struct replica *replica);
/* Its part of the state root, unless a recovery was taken up since the last block. */
struct hash replica_authority_root(const struct replica *replica);
const struct authority *replica_authority(const struct replica *replica);
const struct ledger *replica_ledger(const struct replica *replica);

/* Includes the executed part of a block that has begun. Use it only to judge what a later block may
 * hold. */
const struct authority *replica_authority_now(const struct replica *replica);

/* The rest is as of the last block whose result was returned. */
const struct debts *replica_debts(const struct replica *replica);
const struct former_cards *replica_former_cards(const struct replica *replica);
const struct wire_header *replica_header(const struct replica *replica); /* zero at height 0 */
bool replica_root_at(const struct replica *replica, uint64_t height, struct hash *ret_root);
uint64_t replica_work(const struct replica *replica);
/* The newest epoch that replica_recover took; 0: none. */
uint64_t replica_recovered_epoch(const struct replica *replica);

/* Since genesis. */
struct replica_counts {
    uint64_t n_blocks;
    uint64_t n_applied; /* events */
    uint64_t n_rejected;
};
struct replica_counts replica_count(const struct replica *replica);

void replica_observe(struct replica *replica, struct execution_observer observer);

#endif
