/*
 * ledger_read - the queries with which consensus reads the ledger's tables, and their results.
 *
 * Nothing here does I/O: the caller sends a query on its own connection, and gives the rows to the
 * function that is named with it. Other services read the views: see ledger_view.h.
 */
#ifndef APM2_LEDGER_READ_H
#define APM2_LEDGER_READ_H

#include "common/platform/db/db.h"
#include "common/platform/ledger/base/ledger_row.h"

/* ---- which chain the database holds; anti-entropy asks this too ---- */

extern const struct db_statements ledger_chain_statements;

struct db_query ledger_read_chain(void);
/* NOT_FOUND: none yet. GENESIS: another than `chain`. */
enum apm_err ledger_read_chain_of(const struct db_rows *rows, const struct hash *chain);

/* ---- blocks ---- */

extern const struct db_statements ledger_read_statements;

/* Committed blocks by height: at most `max_blocks`, and `max_bytes` of bodies and outcomes. The
 * first block comes whatever its size. */
struct db_query ledger_read_range(uint64_t from_height, uint32_t max_blocks, uint64_t max_bytes);
/* Likewise without bundles and outcomes; here `max_bytes` applies to the first block too. */
struct db_query ledger_read_outline(uint64_t from_height, uint32_t max_blocks, uint64_t max_bytes);
/* One block, committed or not. */
struct db_query ledger_read_block(const struct hash *id);
/* A few blocks above `height`, ordered by rank and id, that follow this rank and id. */
struct db_query ledger_read_uncommitted(uint64_t height, const struct rank *after,
                                        const struct hash *after_id);
/* A row of these four. Proof, outcomes, roots and time are empty unless the block is committed;
 * `block_height` and `n_bytes` are not read. */
struct ledger_row ledger_read_row_of(const struct db_rows *rows, uint32_t row);

/* For each height, the last block up to it with records of the namespace: each block once, and
 * otherwise as ledger_read_range. A block whose rows are missing comes with height 0. */
struct db_query ledger_read_picked(struct span space, const struct db_array *heights,
                                   uint64_t max_bytes);
/* The number of that block's first record in the namespace. */
uint64_t ledger_read_first_seq_of(const struct db_rows *rows, uint32_t row);

/* The newest committed height, 0 if there is none. */
struct db_query ledger_read_tip(void);
uint64_t ledger_read_tip_of(const struct db_rows *rows);

/* The newest anchor record above `after` and up to `last`: one column, and at most one row. */
struct db_query ledger_read_anchor(uint64_t after, uint64_t last);

/* ---- the proofs of epochs ---- */

/* Some of them, in order, from this epoch on. */
struct db_query ledger_read_epochs(uint64_t from_epoch);
/* Returns the epoch_proof record. */
struct span ledger_read_epoch_of(const struct db_rows *rows, uint32_t row, uint64_t *ret_epoch);

/* ---- where a bundle or a record was committed ---- */

struct db_query ledger_read_find_bundle(const struct hash *bundle);
struct db_query ledger_read_find_record(struct span space, uint64_t seq);
/* `ret_index`: the bundle's place in its block, or the record's place among the block's records of
 * its namespace. NOT_FOUND. */
enum apm_err ledger_read_place_of(const struct db_rows *rows, uint64_t *ret_height,
                                  uint64_t *ret_index);

#endif
