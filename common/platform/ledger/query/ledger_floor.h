/*
 * ledger_floor - the height up to which a node has pruned its ledger.
 *
 * The floor is an anchor (common/pure/ledger/anchor.h). The node has the blocks from floor + 1 on,
 * and a namespace's records from anchor_first_seq on. Height 0: it has everything. Asking for
 * anything older gives APM_ERR_PRUNED, even while the rows are not deleted yet.
 *
 * Above height 0 the database also holds a certified state at or above the floor, the base, and the
 * row of `committed` at the floor, whose block may have no body. A ledger whose tip is its floor
 * has no block at all.
 *
 * Consensus keeps the floor in memory (store_floor), other services read the view floor_v1, and
 * commands use ledger_scan_floor. Nothing here does I/O.
 */
#ifndef APM2_LEDGER_FLOOR_H
#define APM2_LEDGER_FLOOR_H

#include "common/platform/db/db.h"
#include "common/pure/ledger/anchor.h"

extern const struct db_statements ledger_floor_statements;

struct db_query ledger_floor_read(void);
uint64_t ledger_floor_height_of(const struct db_rows *rows);
/* CORRUPT: the row is damaged. `ret_floor` then has only its height. */
[[nodiscard]] enum apm_err ledger_floor_of(const struct db_rows *rows, struct anchor *ret_floor);

#endif
