#include "services/consensus/authority/base/object_cells.h"

static uint8_t *bytes_of(const struct object_cells *cells, uint32_t cell)
{
    return cells->bytes + (size_t)cell * OBJECT_CELL_BYTES;
}

static size_t part_size(size_t size, size_t at)
{
    return size - at < OBJECT_CELL_BYTES ? size - at : OBJECT_CELL_BYTES;
}

uint32_t object_cells_add(struct object_cells *cells, struct span value)
{
    uint32_t first, *link = &first;

    for (size_t at = 0; at < value.size; at += OBJECT_CELL_BYTES) {
        *link = table_take_slot(&cells->table);
        memcpy(bytes_of(cells, *link), value.data + at, part_size(value.size, at));
        link = &cells->table.next_free[*link];
    }
    *link = SLOT_NONE;
    return first;
}

void object_cells_remove(struct object_cells *cells, uint32_t first)
{
    struct table *table = &cells->table;
    uint32_t *link = &first;

    while (*link != SLOT_NONE)
        link = &table->next_free[*link];
    *link = table->free_list;
    table->free_list = first;
}

struct span object_cells_read(const struct object_cells *cells, uint32_t first, uint32_t size,
                              uint8_t *buffer)
{
    if (size > 0 && size <= OBJECT_CELL_BYTES)
        return span_of(bytes_of(cells, first), size);
    for (size_t at = 0; at < size; at += OBJECT_CELL_BYTES) {
        memcpy(buffer + at, bytes_of(cells, first), part_size(size, at));
        first = cells->table.next_free[first];
    }
    return span_of(buffer, size);
}
