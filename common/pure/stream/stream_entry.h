/*
 * stream_entry - the records that a block added to a namespace, as items of a stream.
 *
 * Pure. Three kinds of record change a holder, and execution changes none without one: an applied
 * LeaseIssued, an applied LeaseReleased, and LeaseExpired. Under rules 1 and 2, a LeaseIssued that
 * finds an ended lease in its way stands *before* that lease's LeaseExpired. In a stream of changes
 * the two swap their positions, so that a reader never ends with "free" while somebody holds.
 */
#ifndef APM2_STREAM_ENTRY_H
#define APM2_STREAM_ENTRY_H

#include "common/pure/ledger/record_party.h"
#include "common/pure/stream/stream_filter.h"

enum stream_kind { STREAM_CHANGES, STREAM_RECORDS, STREAM_OBJECTS };
#define STREAM_KINDS 3u

/* As questions name it. */
static inline const char *stream_kind_name(enum stream_kind kind)
{
    return kind == STREAM_CHANGES ? "changes" : kind == STREAM_RECORDS ? "records" : "objects";
}

/* The numbers are on the wire. */
enum change_kind {
    CHANGE_NONE,
    CHANGE_GRANTED,
    CHANGE_OFFERED, /* granted to a waiter, which has to claim it */
    CHANGE_RELEASED,
    CHANGE_EXPIRED,
};

/* What an item may add to the event of its record. */
#define STREAM_ITEM_EXTRA_BYTES (16u * KIB)
#define STREAM_ITEM_BYTES_MAX (LARGE_EVENT_BYTES_MAX + STREAM_ITEM_EXTRA_BYTES)

struct stream_entry {
    struct record record;
    struct stream_topic topic;
    enum change_kind change;
    bool is_replaced;           /* the end of a lease whose successor is the entry before */
    uint32_t n_before, n_after; /* the records around it whose changes share its revision */
    struct attribution attribution;
};

/* Walks the block to its end, and writes an entry for each record of the namespace, `max` at most.
 * Returns how many records it has. The entries borrow what the walk does. */
uint32_t stream_entries_read(struct records *records, struct span space,
                             struct stream_entry *ret_entries, uint32_t max);

struct stream_segment {
    uint64_t epoch, height, time_ms;
    struct hash block;
    uint64_t first_seq;
    uint32_t n;
    const struct stream_entry *entries;
    uint64_t rules; /* that the block follows */
    /* Does `reader` get the changes of this object? nullptr: it gets those of all. */
    bool (*shows_object)(const void *reader, struct span name);
    const void *reader;
};

/* The entry whose item has this position, which is within the segment. nullptr: it has no item.
 * Of objects, only stream_objects.h can tell for certain that it has one. */
const struct stream_entry *stream_entry_at(const struct stream_segment *segment,
                                           enum stream_kind kind, uint64_t position);

/* The room that its item needs in `out`, below. */
static inline size_t stream_item_room(const struct stream_entry *entry)
{
    return entry->record.event.size + STREAM_ITEM_EXTRA_BYTES;
}

/* The item at a position that has one: a stream_change or stream_record. Returns its size.
 * stream_objects.h encodes the third kind. */
size_t stream_item_encode(const struct stream_segment *segment, enum stream_kind kind,
                          uint64_t position, uint8_t *out);

#endif
