#include "services/consensus/authority/object/object_undo.h"

#include "common/pure/base/must.h"
#include "services/consensus/authority/object/object.h"
#include "services/consensus/authority/state/token.h"

static_assert(OBJECT_FACT_HEAD_MAX + OBJECT_CELL_BYTES <= UNDO_ENTRY_BYTES_MAX,
              "an entry holds any fact");

static void add_object(struct authority *authority, uint32_t slot, struct undo_entry *entry)
{
    struct undo_log *log = authority->objects.undo;
    const struct object *object = &authority->objects.all[slot];
    struct object_fact fact = object_fact_at(authority, slot, nullptr);
    struct writer writer = writer_of(undo_store_next_bytes(&log->store), UNDO_ENTRY_BYTES_MAX);
    UNCLEARED uint8_t value[OBJECT_CELL_BYTES];

    fact.omits_value = object->size > OBJECT_CELL_BYTES;
    if (!fact.omits_value)
        fact.value =
            object_cells_read(&authority->objects.cells, object->first_cell, object->size, value);
    object_fact_write(&fact, &writer);
    MUST(!writer.overflow);
    entry->size = (uint16_t)writer.size;
    undo_add(authority, log, entry);
}

void undo_note_object(struct authority *authority, uint32_t slot, enum undo_change change)
{
    const struct object *object = &authority->objects.all[slot];
    bool ends_value = change == UNDO_REPLACED || change == UNDO_REMOVED;
    struct undo_entry entry = {
        .reference = object->revision,
        .slot = object->first_cell,
        .value_size = object->size,
        .writer = (uint16_t)(object->payers.slots[object->payers.n > 1] % UNDO_WRITERS),
        .table = UNDO_OBJECTS,
        .space = object->space,
        .change = (uint8_t)change,
        .owns_cells = ends_value && object->size > OBJECT_CELL_BYTES,
    };
    /* No height shows a revision that this block has made and now replaces. */
    bool is_unseen =
        object->revision > token_of(authority, authority->undo->n_records[object->space]);

    if (!is_unseen || entry.owns_cells || change == UNDO_REMOVED)
        add_object(authority, slot, &entry);
    if (ends_value && !entry.owns_cells)
        object_cells_remove(&authority->objects.cells, object->first_cell);
}
