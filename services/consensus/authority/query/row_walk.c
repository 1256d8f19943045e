#include "services/consensus/authority/query/row_walk.h"

#include "common/pure/event/login.h"
#include "services/consensus/authority/lookup/lease.h"
#include "services/consensus/authority/history/rows.h"
#include "services/consensus/authority/history/undo_log.h"
#include "services/consensus/authority/history/undo_store.h"

#define PRESENT UINT64_MAX

static uint32_t space_of(const struct authority *authority, const struct row_search *search)
{
    return search->table == ROWS_ACTORS ? KERNEL_SPACE : authority_space(authority, search->space);
}

void row_walk_begin(struct row_walk *walk, const struct authority *authority,
                    const struct row_search *search, uint32_t n_slots)
{
    uint32_t n_touched = rows_table(authority, search->table)->n_touched;
    uint64_t end_slot = (uint64_t)search->first_slot + n_slots;

    walk->authority = authority;
    walk->search = *search;
    walk->space = space_of(authority, search);
    walk->slot = search->first_slot;
    walk->end_slot = end_slot < n_touched ? (uint32_t)end_slot : n_touched;
    walk->height = PRESENT;
    walk->has_failed = false;
}

bool authority_remembers(const struct authority *authority, uint64_t height, uint64_t present)
{
    const struct undo_log *log = authority->undo;

    return height == present ||
           (height < present && log->height != 0 && height >= log->store.complete_from);
}

bool authority_remembers_rows(const struct authority *authority, const struct row_search *search,
                              uint64_t height, uint64_t present)
{
    const struct undo_loss *losses = authority->undo->store.losses;
    struct span lost;

    for (const struct undo_loss *loss = losses; loss < losses + UNDO_LOSSES; loss++) {
        if (loss->table != search->table || !undo_loss_prefix(loss, height, &lost) ||
            loss->space != space_of(authority, search))
            continue;
        size_t size = lost.size < search->prefix.size ? lost.size : search->prefix.size;
        if (span_eq(span_of(lost.data, size), span_of(search->prefix.data, size)))
            return false;
    }
    return authority_remembers(authority, height, present);
}

/* The entries are read from the newest to the oldest, so the first change of a slot remains. */
void row_walk_begin_past(struct row_walk *walk, const struct authority *authority,
                         const struct row_search *search, uint64_t height)
{
    const struct undo_entry *entry;

    row_walk_begin(walk, authority, search, ROW_WALK_SLOTS);
    walk->height = height;
    memset(walk->undone, 0, sizeof(walk->undone));
    for (uint32_t i = 0; (entry = undo_entry_above(&authority->undo->store, height, i)) != nullptr;
         i++)
        if (entry->table == search->table && entry->slot >= walk->slot &&
            entry->slot < walk->end_slot)
            walk->undone[entry->slot - walk->slot] = i + 1;
}

void row_walk_begin_past_lease(struct row_walk *walk, const struct authority *authority,
                               const struct row_search *search, uint64_t height)
{
    uint32_t space = authority_space(authority, search->space), undone = 0;
    const struct hash key = lease_key(authority, space, search->prefix);
    struct row_search of_slot = *search;
    const struct undo_entry *entry;

    of_slot.first_slot = table_find(&authority->lease_table, &key);
    for (uint32_t i = 0; (entry = undo_entry_above(&authority->undo->store, height, i)) != nullptr;
         i++) {
        if (entry->table == ROWS_LEASES && entry->reference == undo_reference(&key)) {
            of_slot.first_slot = entry->slot;
            undone = i + 1;
        }
    }
    row_walk_begin(walk, authority, &of_slot, 1);
    walk->height = height;
    walk->undone[0] = undone;
}

bool authority_past_records(const struct authority *authority, struct span space, uint64_t height,
                            uint64_t *ret_n_records)
{
    uint32_t at = authority_space(authority, space);
    const struct undo_entry *entry, *first = nullptr;

    for (uint32_t i = 0; (entry = undo_entry_above(&authority->undo->store, height, i)) != nullptr;
         i++)
        if (entry->table == UNDO_RECORDS && entry->space == at)
            first = entry;
    if (first != nullptr)
        *ret_n_records = first->reference;
    return first != nullptr;
}

static bool read_slot(struct row_walk *walk, uint32_t slot, struct past_row *ret_row)
{
    const struct authority *authority = walk->authority;
    const enum row_table table = walk->search.table;
    uint32_t undone = walk->height != PRESENT ? walk->undone[slot - walk->search.first_slot] : 0;

    if (undone != 0) {
        const struct undo_entry *entry =
            undo_entry_above(&authority->undo->store, walk->height, undone - 1);
        if (entry->space != walk->space || entry->change == UNDO_CREATED)
            return false;
        *ret_row =
            rows_read(authority, table, undo_bytes(&authority->undo->store, entry), walk->height);
        return true;
    }
    if (!table_is_used(rows_table(authority, table), slot) ||
        rows_space(authority, table, slot) != walk->space)
        return false;
    *ret_row = walk->height == PRESENT
                   ? (struct past_row){rows_at(authority, table, slot, &walk->view), false}
                   : rows_at_height(authority, table, slot, walk->height, &walk->view);
    return true;
}

/* Thousands of these may wait to be overwritten, and would bury the other rows. */
static bool is_ended_login(const struct row *row)
{
    return row->table == ROWS_CAPABILITIES &&
           row->values[ROW_CAPABILITY_STATE].number != ROW_LIVE &&
           login_id_is_reserved(row->values[ROW_CAPABILITY_ID].bytes);
}

bool row_walk_next(struct row_walk *walk, struct row *ret_row)
{
    const struct span prefix = walk->search.prefix;
    struct past_row found;

    while (walk->slot < walk->end_slot) {
        if (!read_slot(walk, walk->slot++, &found) || is_ended_login(&found.row))
            continue;
        const struct span name = found.row.values[0].bytes;
        if (span_begins_with(name, prefix)) {
            walk->has_failed |= found.is_unknown;
            *ret_row = found.row;
            return true;
        }
    }
    return false;
}

uint32_t row_walk_cursor(const struct row_walk *walk)
{
    return walk->slot < rows_table(walk->authority, walk->search.table)->n_touched ? walk->slot : 0;
}
