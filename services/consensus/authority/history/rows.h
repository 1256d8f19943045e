/*
 * rows - the entries of the three tables that clients read, by slot; private to the authority.
 */
#ifndef APM2_AUTHORITY_ROWS_H
#define APM2_AUTHORITY_ROWS_H

#include "services/consensus/authority/history/row_view.h"
#include "services/consensus/authority/state/state.h"

const struct table *rows_table(const struct authority *authority, enum row_table table);
/* Of a slot in use. Actors count as the kernel's. */
uint32_t rows_space(const struct authority *authority, enum row_table table, uint32_t slot);
/* Borrows from `room`. */
struct row rows_at(const struct authority *authority, enum row_table table, uint32_t slot,
                   union row_view *room);

struct past_row {
    struct row row;
    bool is_unknown; /* the lease may or may not have been held at that height (indirect_end.h) */
};

/* Like rows_at, after an earlier block, for a row that has got no undo entry since. */
struct past_row rows_at_height(const struct authority *authority, enum row_table table,
                               uint32_t slot, uint64_t height, union row_view *room);

#define ROWS_BYTES_MAX (ROW_FACTS_BYTES_MAX + ROW_DETAILS_BYTES_MAX + 4 * (1 + sizeof(uint64_t)))

/* Encodes the row for an undo entry. Returns the size; 0: too long. */
size_t rows_write(const struct authority *authority, enum row_table table, uint32_t slot,
                  uint8_t out[ROWS_BYTES_MAX]);
/* That row as it was after the block of this height. Borrows from `bytes`. */
struct past_row rows_read(const struct authority *authority, enum row_table table,
                          struct span bytes, uint64_t height);

#endif
