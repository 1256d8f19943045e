/*
 * undo_log - what the newest blocks have replaced, so that a list can be read as of one height.
 *
 * Pure, and not a part of the state: it changes no result and is never saved. All zero, it is
 * empty. An entry holds a row as it was before one of its facts changed, or says that a slot was
 * free. Details, such as the end of a lease, change without an entry. undo_store.h says what is
 * forgotten when. Objects have a log of their own, so that large values do not push out leases.
 */
#ifndef APM2_AUTHORITY_UNDO_LOG_H
#define APM2_AUTHORITY_UNDO_LOG_H

#include "common/pure/read/row.h"
#include "services/consensus/authority/state/state.h"
#include "services/consensus/authority/history/undo_store.h"

/* Instead of a table: the block has added records to the namespace. The entry's reference is how
 * many there were. That of a row is undo_reference of its slot's key. */
#define UNDO_RECORDS ROW_TABLES
/* The table in the log of objects. An entry holds the fact, and its revision as the reference. */
#define UNDO_OBJECTS (ROW_TABLES + 1)

/* Of a created row or object only the name counts. UNDO_TOUCHED keeps an object's value. */
enum undo_change { UNDO_CREATED, UNDO_TOUCHED, UNDO_REPLACED, UNDO_REMOVED };

struct undo_log {
    uint64_t height; /* of the newest block that has begun; 0: none since the start */
    uint64_t n_records[NAMESPACES_MAX]; /* when that block began */
    struct undo_store store;
};

void undo_begin_block(struct authority *authority, uint64_t height, const struct derived *derived);
void undo_end_block(struct authority *authority, const struct derived *derived);

/* Before a fact of the row changes, or the row is removed. */
void undo_note_row(struct authority *authority, enum row_table table, uint32_t slot);
/* Leases get another member without an entry each. That is rare, so open lists start again. */
static inline void undo_note_new_members(struct authority *authority)
{
    undo_store_forget_up_to(&authority->undo->store, authority->undo->height);
}
/* Once the new row has its name and its payer. */
void undo_note_new(struct authority *authority, enum row_table table, uint32_t slot);

/* Adds the entry to one of the two logs, with the height and the time of the present block. */
void undo_add(struct authority *authority, struct undo_log *log, struct undo_entry *entry);

uint64_t undo_reference(const struct hash *key);

#endif
