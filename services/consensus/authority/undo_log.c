#include "services/consensus/authority/undo_log.h"

#include "common/pure/base/must.h"
#include "services/consensus/authority/object.h"
#include "services/consensus/authority/recovered.h"
#include "services/consensus/authority/rows.h"

/* The log is larger than the cache, so its next places are fetched early. */
#define ENTRIES_AHEAD 16u
#define BYTES_AHEAD 1024u
#define CACHE_LINE_BYTES 64u

static void drop_oldest(struct undo_log *log)
{
    log->complete_from = log->entries[log->first++ % UNDO_ENTRIES].height;
}

/* A row never wraps around the end of the bytes. */
static struct undo_entry *add_entry(struct undo_log *log, size_t bytes_max)
{
    size_t left = UNDO_BYTES - log->position % UNDO_BYTES;

    if (left < bytes_max)
        log->position += left;
    if (log->end - log->first == UNDO_ENTRIES)
        drop_oldest(log);
    while (log->first < log->end && log->entries[log->first % UNDO_ENTRIES].position + UNDO_BYTES <
                                        log->position + bytes_max)
        drop_oldest(log);

    __builtin_prefetch(&log->entries[(log->first + ENTRIES_AHEAD) % UNDO_ENTRIES]);
    __builtin_prefetch(&log->entries[(log->end + ENTRIES_AHEAD) % UNDO_ENTRIES]);
    struct undo_entry *entry = &log->entries[log->end++ % UNDO_ENTRIES];
    *entry = (struct undo_entry){.height = log->height, .position = log->position};
    return entry;
}

void undo_begin_block(struct authority *authority, uint64_t height, const struct derived *derived)
{
    struct undo_log *log = authority->undo, *of_objects = authority->objects.undo;

    if (log->height == 0)
        log->complete_from = of_objects->complete_from = height - 1;
    log->height = of_objects->height = height;
    /* A namespace's revision at an earlier height would need the offset of that time. */
    if (authority->recovered->raises_tokens) {
        of_objects->first = of_objects->end;
        of_objects->complete_from = height;
    }
    memcpy(log->n_records, derived->next_number, sizeof(log->n_records));
}

void undo_end_block(struct authority *authority, const struct derived *derived)
{
    struct undo_log *log = authority->undo;

    for (uint32_t space = 0; space < authority->n_spaces; space++) {
        if (derived->next_number[space] == log->n_records[space])
            continue;
        struct undo_entry *entry = add_entry(log, ROWS_BYTES_MAX);
        entry->table = UNDO_RECORDS;
        entry->space = (uint8_t)space;
        entry->reference = log->n_records[space];
    }
}

uint64_t undo_reference(const struct hash *key)
{
    uint64_t reference;

    memcpy(&reference, key->b, sizeof(reference));
    return reference;
}

static struct undo_entry *add_slot(struct authority *authority, enum row_table table, uint32_t slot)
{
    struct undo_entry *entry = add_entry(authority->undo, ROWS_BYTES_MAX);

    entry->table = (uint8_t)table;
    entry->slot = slot;
    entry->reference = undo_reference(&rows_table(authority, table)->keys[slot]);
    return entry;
}

void undo_note_new(struct authority *authority, enum row_table table, uint32_t slot)
{
    if (authority->undo->height != 0)
        (void)add_slot(authority, table, slot);
}

void undo_note_row(struct authority *authority, enum row_table table, uint32_t slot)
{
    struct undo_log *log = authority->undo;

    if (log->height == 0)
        return;
    struct undo_entry *entry = add_slot(authority, table, slot);
    size_t size = rows_write(authority, table, slot, log->bytes + log->position % UNDO_BYTES);
    MUST(size > 0);
    entry->space = (uint8_t)rows_space(authority, table, slot);
    entry->size = (uint16_t)size;
    for (size_t at = 0; at < size; at += CACHE_LINE_BYTES)
        __builtin_prefetch(&log->bytes[(log->position + BYTES_AHEAD + at) % UNDO_BYTES]);
    log->position += size;
}

void undo_note_object(struct authority *authority, uint32_t slot, enum undo_change change)
{
    struct undo_log *log = authority->objects.undo;
    UNCLEARED uint8_t value[OBJECT_VALUE_MAX];
    const struct object_fact fact = object_fact_at(authority, slot, value);
    const size_t bytes_max = OBJECT_FACT_HEAD_MAX + fact.value.size;
    struct undo_entry *entry = add_entry(log, bytes_max);
    struct writer writer = writer_of(log->bytes + log->position % UNDO_BYTES, bytes_max);

    object_fact_write(&fact, &writer);
    MUST(!writer.overflow);
    entry->table = (uint8_t)change;
    entry->space = authority->objects.all[slot].space;
    entry->reference = fact.revision;
    entry->size = (uint16_t)writer.size;
    log->position += writer.size;
}

const struct undo_entry *undo_entry_above(const struct undo_log *log, uint64_t height,
                                          uint32_t number)
{
    if (number >= log->end - log->first)
        return NULL;
    const struct undo_entry *entry = &log->entries[(log->end - 1 - number) % UNDO_ENTRIES];
    return entry->height > height ? entry : NULL;
}

bool undo_row(const struct undo_log *log, const struct undo_entry *entry, struct row *ret_row)
{
    struct reader reader = reader_of(undo_bytes(log, entry));

    return entry->size > 0 && row_read((enum row_table)entry->table, &reader, &reader, ret_row);
}
