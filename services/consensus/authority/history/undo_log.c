#include "services/consensus/authority/history/undo_log.h"

#include "common/pure/base/must.h"
#include "services/consensus/authority/history/heir_changes.h"
#include "services/consensus/authority/history/rows.h"
#include "services/consensus/authority/state/token.h"
#include "services/consensus/authority/state/validator_set.h"

static_assert(ROWS_BYTES_MAX <= UNDO_ENTRY_BYTES_MAX, "an entry holds any row");

void undo_add(struct authority *authority, struct undo_log *log, struct undo_entry *entry)
{
    entry->height = log->height;
    entry->time_ms = (uint32_t)authority->time_ms;
    undo_store_add(&log->store, entry, &authority->objects.cells);
}

void undo_begin_block(struct authority *authority, uint64_t height, const struct derived *derived)
{
    struct undo_log *log = authority->undo, *of_objects = authority->objects.undo;

    if (log->height == 0) {
        log->store.complete_from = of_objects->store.complete_from = height - 1;
        heir_changes_check_shares(authority, height - 1);
    }
    log->height = of_objects->height = height;
    /* A namespace's revision at an earlier height would need the offset of that time. */
    if (authority->recovered->raises_tokens || token_is_jump_due(authority))
        of_objects->store.complete_from = height;
    memcpy(log->n_records, derived->next_number, sizeof(log->n_records));
}

void undo_end_block(struct authority *authority, const struct derived *derived)
{
    struct undo_log *log = authority->undo;

    heir_changes_check_shares(authority, log->height);
    for (uint32_t space = 0; space < authority->n_spaces; space++) {
        if (derived->next_number[space] == log->n_records[space])
            continue;
        struct undo_entry entry = {.reference = log->n_records[space],
                                   .writer = UNDO_EVERYONE,
                                   .table = UNDO_RECORDS,
                                   .space = (uint8_t)space};
        undo_add(authority, log, &entry);
    }
}

uint64_t undo_reference(const struct hash *key)
{
    uint64_t reference;

    memcpy(&reference, key->b, sizeof(reference));
    return reference;
}

static inline struct undo_entry entry_of_row(const struct authority *authority,
                                             enum row_table table, uint32_t slot)
{
    struct undo_entry entry = {.reference =
                                   undo_reference(&rows_table(authority, table)->keys[slot]),
                               .slot = slot,
                               .writer = UNDO_WRITERS - 1, /* actors belong to no one writer */
                               .table = (uint8_t)table,
                               .space = (uint8_t)rows_space(authority, table, slot)};

    if (table != ROWS_ACTORS) {
        uint32_t payer = table == ROWS_LEASES ? authority->leases[slot].payer : slot;
        entry.writer = (uint16_t)(authority->capabilities[payer].branch % UNDO_WRITERS);
    }
    return entry;
}

void undo_note_new(struct authority *authority, enum row_table table, uint32_t slot)
{
    struct undo_log *log = authority->undo;
    struct writer writer = writer_of(undo_store_next_bytes(&log->store), UNDO_ENTRY_BYTES_MAX);

    if (log->height == 0)
        return;
    struct undo_entry entry = entry_of_row(authority, table, slot);
    if (table == ROWS_LEASES)
        writer_bin(&writer, lease_resource(authority, &authority->leases[slot]));
    else if (table == ROWS_CAPABILITIES)
        writer_bin(&writer, capability_id(authority, &authority->capabilities[slot]));
    entry.change = UNDO_CREATED;
    entry.size = (uint16_t)writer.size;
    undo_add(authority, log, &entry);
}

void undo_note_row(struct authority *authority, enum row_table table, uint32_t slot)
{
    struct undo_log *log = authority->undo;

    if (log->height == 0)
        return;
    struct undo_entry entry = entry_of_row(authority, table, slot);
    entry.change = UNDO_REPLACED;
    entry.size = (uint16_t)rows_write(authority, table, slot, undo_store_next_bytes(&log->store));
    MUST(entry.size > 0);
    undo_add(authority, log, &entry);
}
