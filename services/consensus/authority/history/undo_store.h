/*
 * undo_store - the memory of an undo log, and what it forgets first.
 *
 * Pure; private to the authority. All zero, it is empty. New entries go into the ring `recent`,
 * which one busy writer can overwrite within a block or two. An entry that is pushed out before it
 * is UNDO_KEEP_MS old therefore moves to the ring `kept`, where nothing pushes it out. A writer may
 * fill as much of that ring as it leaves free. Its further entries are lost, and the store notes
 * the prefix that their names share, so that only reads of those names fail.
 *
 * A writer is a root, or a delegate with all below it, by the capability that pays for the row.
 */
#ifndef APM2_AUTHORITY_UNDO_STORE_H
#define APM2_AUTHORITY_UNDO_STORE_H

#include "common/pure/object/object_edit.h"
#include "services/consensus/authority/base/object_cells.h"

/* Of each ring. */
#define UNDO_ENTRIES (128u * KIB)
#define UNDO_BYTES (8u * MIB)       /* about 45,000 leases */
#define UNDO_VALUE_BYTES (8u * MIB) /* in the cells that its entries own */
/* What the table of cells needs beyond the state's limit. */
#define UNDO_CELLS ((2u * UNDO_VALUE_BYTES + OBJECT_VALUE_MAX) / OBJECT_CELL_BYTES)

#define UNDO_ENTRY_BYTES_MAX (4u * KIB)
#define UNDO_KEEP_MS 20000u
#define UNDO_WRITERS 4096u /* further ones share with these */
#define UNDO_LOSSES 32u
/* In place of a writer, for entries that every read needs. They are kept while there is room. */
#define UNDO_EVERYONE UNDO_WRITERS

struct undo_entry {
    uint64_t height; /* of the block that made the change */
    uint64_t reference;
    uint32_t time_ms; /* the low bits of that block's time */
    uint32_t offset;  /* of its bytes in the ring; they begin with the name, as msgpack */
    uint32_t slot;    /* of a row; for an object, the first cell of its value */
    uint32_t value_size;
    uint16_t size, writer;
    uint8_t table, space, change;
    bool owns_cells : 1; /* they are freed with the entry */
    bool is_kept : 1;
};

struct undo_ring {
    uint64_t first, end; /* of the entries, counted from the start */
    uint32_t offset;     /* behind the newest entry's bytes */
    uint32_t weight;     /* of all entries, in parts of UNDO_BYTES */
    struct undo_entry entries[UNDO_ENTRIES];
    uint8_t bytes[UNDO_BYTES];
};

/* The entries that one writer has lost in one table. */
struct undo_loss {
    uint64_t height; /* of the newest; 0: unused */
    uint16_t writer, name_size;
    uint8_t table, space;
    uint8_t name[EVENT_RESOURCE_MAX]; /* the newest one's, as far as a right's prefix can reach */
    /* By length: the newest height of an entry that shared just so many bytes with the next. */
    uint64_t differed[EVENT_RESOURCE_MAX + 1];
};

struct undo_store {
    uint64_t complete_from; /* all changes above this height are here, apart from `losses` */
    uint32_t kept_weights[UNDO_WRITERS + 1];
    struct undo_loss losses[UNDO_LOSSES];
    struct undo_ring recent, kept;
};

/* Where the bytes of the next entry go: room for UNDO_ENTRY_BYTES_MAX. */
static inline uint8_t *undo_store_next_bytes(struct undo_store *store)
{
    return store->recent.bytes + store->recent.offset;
}
void undo_store_add(struct undo_store *store, const struct undo_entry *entry,
                    struct object_cells *cells);

/* Gives up the changes of this block and of all before it, so no earlier height can be read. */
void undo_store_forget_up_to(struct undo_store *store, uint64_t height);

/* The newest entry is number 0. nullptr: no entry above `height` has this number. */
const struct undo_entry *undo_entry_above(const struct undo_store *store, uint64_t height,
                                          uint32_t number);

static inline struct span undo_bytes(const struct undo_store *store, const struct undo_entry *entry)
{
    return span_of((entry->is_kept ? &store->kept : &store->recent)->bytes + entry->offset,
                   entry->size);
}

/* The prefix of all names in the loss above the height. False: it has none above. */
bool undo_loss_prefix(const struct undo_loss *loss, uint64_t height, struct span *ret_prefix);

#endif
