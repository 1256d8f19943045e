/*
 * ledger_write - the statements that add rows to the ledger's tables or remove them.
 *
 * Consensus sends these queries through its pipelined connections, and a restore runs the same ones
 * on a blocking connection. Nothing here does I/O. A query borrows the bytes of its arguments.
 *
 * `fence` is the epoch of LEDGER_FENCE that the caller holds. A query with an older one changes
 * nothing. Each may be repeated: rows that exist already stay.
 */
#ifndef APM2_LEDGER_WRITE_H
#define APM2_LEDGER_WRITE_H

#include "common/platform/db/db.h"
#include "common/platform/ledger/base/ledger_row.h"
#include "common/pure/ledger/anchor.h"

/* The row of table `fence` that guards the ledger. */
#define LEDGER_FENCE "apm2-consensus"

extern const struct db_statements ledger_write_statements;

/* Names the chain of a database that has none yet. */
struct db_query ledger_write_chain(uint64_t fence, const struct hash *chain);
/* A block's body, committed or not. Uses `block`, `rank`, `height`, `parent`, `proposal`,
 * `n_bundles` and `bundles` of the row. */
struct db_query ledger_write_block(uint64_t fence, const struct ledger_row *row);
/* `proof`: an epoch_proof record. Removes those between the epoch `after` and this one. */
struct db_query ledger_write_epoch(uint64_t fence, uint64_t after, uint64_t epoch,
                                   struct span proof);
/* Removes the bodies from height `first` to `last` that were not committed. */
struct db_query ledger_write_drop_losers(uint64_t fence, uint64_t first, uint64_t last);

/* ---- the same as ledger_write_block, for many blocks in one statement ---- */

#define LEDGER_BLOCK_COLUMNS 10u

/* All zero at first. It copies what is added. */
struct ledger_blocks {
    uint32_t n;
    struct db_array columns[LEDGER_BLOCK_COLUMNS];
};

void ledger_blocks_add(struct ledger_blocks *blocks, const struct ledger_row *row);
struct db_query ledger_blocks_query(const struct ledger_blocks *blocks, uint64_t fence);
void ledger_blocks_release(struct ledger_blocks *blocks);

/* ---- the results of committed blocks, many at a time ---- */

#define LEDGER_BATCH_COLUMNS 19u
#define LEDGER_BATCH_QUERIES_MAX 4u

/* Copies what is added. */
struct ledger_batch {
    struct db_array columns[LEDGER_BATCH_COLUMNS];
    /* The owner may set it: the index is then searched once for each bundle instead of twice, and a
     * bundle that has a row already fails the transaction. */
    bool are_bundles_new;
};

void ledger_batch_init(struct ledger_batch *batch);
void ledger_batch_release(struct ledger_batch *batch);
/* Empties it and keeps the memory. */
void ledger_batch_clear(struct ledger_batch *batch);
/* Uses `height`, `block`, `proof`, `outcomes`, the roots and `time_ms` of the row. `bundle_ids`:
 * those of the block in order, 32 bytes each. */
void ledger_batch_add(struct ledger_batch *batch, const struct ledger_row *row,
                      struct span bundle_ids);
void ledger_batch_add_segment(struct ledger_batch *batch, const struct ledger_segment_row *row);
/* `anchor`: an anchor record of that height. */
void ledger_batch_add_anchor(struct ledger_batch *batch, uint64_t height, struct span anchor);
/* The rows that stand in for all blocks up to this floor. */
void ledger_batch_add_floor(struct ledger_batch *batch, const struct anchor *floor);
uint32_t ledger_batch_n_blocks(const struct ledger_batch *batch);
uint32_t ledger_batch_n_bundles(const struct ledger_batch *batch);
size_t ledger_batch_bytes(const struct ledger_batch *batch);
/* Returns the number of queries, which belong in one transaction. The first changes
 * ledger_batch_n_blocks rows, unless the fence is lost or a height has another block. */
uint32_t ledger_batch_queries(const struct ledger_batch *batch, uint64_t fence,
                              struct db_query ret_queries[LEDGER_BATCH_QUERIES_MAX]);
/* That query changes one row for each bundle that had none. */
bool ledger_query_puts_bundles(const struct db_query *query);

/* ---- for ledger_restore, whose transaction holds the fence ---- */

/* Each is a list of statements to run in order. Those with a parameter take a height or an epoch;
 * ledger_restore.h says what they do. */
extern const struct db_statements ledger_write_cut, ledger_write_reopen, ledger_write_clear;
extern const struct db_statements ledger_write_set_aside, ledger_write_put_back;
extern const struct db_statements ledger_write_cut_epochs, ledger_write_drop_epoch;
extern const struct db_statements ledger_write_drop_below, ledger_write_drop_above;
extern const struct db_statements ledger_write_drop_base;

/* `anchor`: an anchor record of that height. It may lower the floor. */
struct db_query ledger_write_floor(uint64_t height, struct span anchor);

#endif
