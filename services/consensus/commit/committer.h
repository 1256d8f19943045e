/*
 * committer - the way of a committed block: collect its bodies, store it, execute it, write its
 * rows.
 *
 * Each step is a call of its own, so that the wiring can tell the parts that wait for it.
 */
#ifndef APM2_COMMITTER_H
#define APM2_COMMITTER_H

#include "common/platform/metric/metric.h"
#include "services/consensus/commit/commit_log.h"
#include "services/consensus/commit/persist.h"
#include "services/consensus/commit/rows_pace.h"
#include "services/consensus/commit/waste.h"
#include "services/consensus/driver/driver.h"
#include "services/consensus/mempool/mempool.h"
#include "services/consensus/peers/peers.h"
#include "services/consensus/replica/replica.h"
#include "services/consensus/roster/roster.h"
#include "services/consensus/store/block_pool.h"
#include "services/consensus/store/store.h"

/* A block of a peer's range. It borrows from the message. */
struct staged_block {
    struct hash id;
    struct wire_header header;
    struct span proposal;
    struct span ids;
    uint32_t n_bundles;
    struct blobs bundles;
};

struct committer {
    /* Borrowed. */
    struct metrics *metrics;
    const struct roster *roster;
    struct driver *driver;
    struct replica *replica;
    struct mempool *mempool;
    struct block_pool *pool;
    struct store *store;
    struct commit_log *log;
    struct peers *peers;
    struct persister *persister;

    uint64_t anchored_stretch; /* replica_work / ANCHOR_WORK after the last block */
    struct rows_pace pace;
    struct waste waste;
};

/* The database has all rows up to this height. */
void commit_start(struct committer *committer, uint64_t recorded_height);

/* Takes the block from `staged`, or from the block pool if that is nullptr. */
const struct commit_entry *commit_append(struct committer *committer, const struct action *action,
                                         const struct staged_block *staged);
/* Takes the missing bodies of a block that is committed already. Its id is the proof. */
void commit_fill(struct committer *committer, const struct staged_block *staged);
/* A body that comes after its block was committed. The id is that of the bytes. */
void commit_take(struct committer *committer, const struct hash *bundle, struct span bytes);
/* Asks for writes of the complete blocks that are not durable yet. */
void commit_store_blocks(struct committer *committer);

/* Executes a part of the oldest block, while commit_log_can_execute. After the last part it returns
 * the block with its results, and commit_end_block has to follow. nullptr: there is more to do. */
const struct commit_running *commit_execute_some(struct committer *committer);
void commit_end_block(struct committer *committer);

/* The height up to which commit_send_rows would write now; 0: it is not time. `is_awaited`: a read
 * waits for the rows. */
uint64_t commit_rows_due(const struct committer *committer, bool is_awaited, uint64_t now_ms);
void commit_send_rows(struct committer *committer, uint64_t now_ms);
/* The store has confirmed them. */
void commit_on_rows(struct committer *committer, uint64_t height);
uint64_t commit_deadline(const struct committer *committer);

#endif
