/*
 * object_cells - the values of objects, each as a chain of equal cells.
 *
 * Pure; private to the authority. Any free cell serves any value, so the memory in use never
 * exceeds the most that the values, and the undo log's, have needed at one time. Where a value
 * stands is no part of the state.
 */
#ifndef APM2_AUTHORITY_OBJECT_CELLS_H
#define APM2_AUTHORITY_OBJECT_CELLS_H

#include "common/pure/governance/limit.h"
#include "services/consensus/authority/base/table.h"

struct object_cells {
    struct table table; /* without keys; `next_free` also links the cells of a value */
    uint8_t *bytes;
};

/* Returns the first cell, or SLOT_NONE for an empty value. There is room (MUST). */
uint32_t object_cells_add(struct object_cells *cells, struct span value);
void object_cells_remove(struct object_cells *cells, uint32_t first);

/* A value of one cell is borrowed from that cell. A longer one is copied to `buffer`. */
struct span object_cells_read(const struct object_cells *cells, uint32_t first, uint32_t size,
                              uint8_t *buffer);

#endif
