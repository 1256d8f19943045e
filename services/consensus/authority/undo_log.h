/*
 * undo_log - what the newest blocks have replaced, so that a list can be read as of one height.
 *
 * Pure, and not a part of the state: it changes no result and is never saved. All zero, it is
 * empty. An entry holds a row as it was before one of its facts changed, or says that a slot was
 * free. Details, such as the end of a lease, change without an entry. New entries overwrite the
 * oldest. Objects have a log of their own, so that large values do not push out leases.
 */
#ifndef APM2_AUTHORITY_UNDO_LOG_H
#define APM2_AUTHORITY_UNDO_LOG_H

#include "common/pure/read/row.h"
#include "services/consensus/authority/state.h"

#define UNDO_ENTRIES (128u * KIB)
#define UNDO_BYTES (8u * MIB) /* about 45,000 leases */

/* Instead of a table: the block has added records to the namespace. */
#define UNDO_RECORDS ROW_TABLES

/* Instead of a table in the log of objects. An entry there holds the object's fact, and its
 * revision as the reference. Of a created object only the name counts. */
enum undo_change { UNDO_CREATED, UNDO_REPLACED, UNDO_REMOVED };

struct undo_entry {
    uint64_t height;    /* of the block that made the change */
    uint64_t position;  /* of its row, counted in all bytes ever written */
    uint64_t reference; /* undo_reference of the slot's key; UNDO_RECORDS: how many there were */
    uint32_t slot;
    uint16_t size; /* of its row; 0: the slot was free */
    uint8_t table, space;
};

struct undo_log {
    uint64_t height;        /* of the newest block that has begun; 0: none since the start */
    uint64_t complete_from; /* all changes above this height are here */
    uint64_t first, end;    /* of the entries, counted from the start */
    uint64_t position;
    uint64_t n_records[NAMESPACES_MAX]; /* when that block began */
    struct undo_entry entries[UNDO_ENTRIES];
    uint8_t bytes[UNDO_BYTES];
};

void undo_begin_block(struct authority *authority, uint64_t height, const struct derived *derived);
void undo_end_block(struct authority *authority, const struct derived *derived);

/* Before a fact of the row changes, or the row is removed. */
void undo_note_row(struct authority *authority, enum row_table table, uint32_t slot);
/* After table_add. */
void undo_note_new(struct authority *authority, enum row_table table, uint32_t slot);

/* After an object has got its name; before it changes or is removed. */
void undo_note_object(struct authority *authority, uint32_t slot, enum undo_change change);

uint64_t undo_reference(const struct hash *key);

/* The newest entry is number 0. NULL: no entry above `height` has this number. */
const struct undo_entry *undo_entry_above(const struct undo_log *log, uint64_t height,
                                          uint32_t number);
static inline struct span undo_bytes(const struct undo_log *log, const struct undo_entry *entry)
{
    return span_of(log->bytes + entry->position % UNDO_BYTES, entry->size);
}

/* False: the slot was free. Borrows from the log. */
bool undo_row(const struct undo_log *log, const struct undo_entry *entry, struct row *ret_row);

#endif
