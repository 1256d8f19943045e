/*
 * ledger_names - the queries of table name_index. Nothing here does I/O.
 */
#ifndef APM2_LEDGER_NAMES_H
#define APM2_LEDGER_NAMES_H

#include "common/platform/db/db.h"

extern const struct db_statements ledger_names_statements;

struct ledger_names_row {
    uint64_t first, last; /* the heights of its run */
    struct span postings;
};

/* `postings` has an element for each bucket. `block` is the run's last one. */
struct db_query ledger_names_put(uint64_t fence, uint64_t first, uint64_t last,
                                 const struct hash *block, const struct db_array *postings);
/* These buckets of the valid runs that end at `height` or above, by run: at most 512 rows and about
 * 512 KiB, so the last run may be incomplete. */
struct db_query ledger_names_get(uint64_t height, const struct db_array *buckets);
struct ledger_names_row ledger_names_row_of(const struct db_rows *rows, uint32_t row);
/* Removes the runs that lie wholly below the floor. Not among the prepared statements. */
struct db_query ledger_names_sweep(void);

#endif
