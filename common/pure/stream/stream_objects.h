/*
 * stream_objects - what a record did to objects, as an item of a stream.
 *
 * Pure. An applied ObjectsChanged tells the names and values. If it found any of its objects, the
 * next record is an ObjectsReplaced that tells their past. A step is followed by an ObjectStepped.
 * So the items follow from the records alone, also for a node that has not executed them.
 *
 * A deleted range, or the end of a lease's objects, takes several records and so several items.
 * The changes of such an item are followed by a msgpack array: how many records before and after it
 * share the revision of the first.
 */
#ifndef APM2_STREAM_OBJECTS_H
#define APM2_STREAM_OBJECTS_H

#include "common/pure/object/object_fact.h"
#include "common/pure/stream/eras.h"
#include "common/pure/stream/stream_entry.h"

struct object_changes {
    uint32_t n;
    struct object_change list[OBJECT_WRITES_MAX];
};

/* Those of the record at this position of the segment, with this revision; there may be none. They
 * borrow from the segment. */
void stream_object_changes(const struct stream_segment *segment, uint64_t position,
                           uint64_t revision, struct object_changes *ret_changes);

/* Writes a stream_objects record, and returns its size. 0: the record has changed no object. */
size_t stream_objects_encode(const struct stream_segment *segment, const struct eras *eras,
                             uint64_t position, uint8_t *out);

/* The revision of the record with this number. */
static inline uint64_t stream_revision_of(const struct eras *eras, uint64_t seq)
{
    return eras_offset_of(eras, seq) + seq + 1;
}

/* The number of the first record, present or future, whose revision is at least this one. */
uint64_t stream_position_of_revision(const struct eras *eras, uint64_t revision);

#endif
