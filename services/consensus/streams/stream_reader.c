#include "services/consensus/streams/stream_reader.h"

#include <stdlib.h>

#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/event/approval.h"

/* Is this the key, in a filter, of a type? Of T0's changes a key sees all or none, and an empty
 * list would tell it that there are none. */
static bool asks_for_type(const struct read_scope *scope, uint32_t filter_key)
{
    for (enum event_type type = 0; type <= EVENT_NONE; type++)
        if (stream_key_of_type(type) == filter_key)
            return type == EVENT_NONE || !approval_is_needed(type) ||
                   read_right_allows(scope, &(struct read_item){.subject = SUBJECT_CONSORTIUM});
    return false;
}

bool stream_reader_may_ask(const struct read_scope *scope, const struct stream_question *question)
{
    const struct stream_filter *filter = &question->filter;

    if (scope->extent != EXTENT_PREFIXES)
        return scope->extent == EXTENT_EVERYTHING;
    if (read_right_allows_name(scope, log_text(question->within)))
        return true;
    /* A client names its prefix only after a refusal, but the hashes of the key's own are known. */
    for (uint32_t i = 0; i < filter->n; i++)
        if (!read_scope_has_filter_key(scope, filter->keys[i]) &&
            !asks_for_type(scope, filter->keys[i]))
            return false;
    return true;
}

static void keep_writes(const struct read_scope *scope, struct span changes, struct writer *kept)
{
    struct object_edits *edits = mem_new(1, sizeof(*edits));
    uint32_t n = 0;

    object_edits_reopen(changes, edits);
    for (uint32_t i = 0; i < edits->n; i++)
        if (object_edit_writes(&edits->list[i]) &&
            read_right_allows_name(scope, edits->list[i].name))
            edits->list[n++] = edits->list[i];
    edits->n = n;
    object_edits_write(edits, kept);
    free(edits);
}

static void keep_names(const struct read_scope *scope, struct span text, struct writer *kept)
{
    struct span names[SMALL_WRITES_MAX];

    for (uint32_t i = 0, n = object_names_split(text, names); i < n; i++) {
        if (!read_right_allows_name(scope, names[i]))
            continue;
        if (kept->size > 0)
            kept->out[kept->size++] = ' ';
        memcpy(kept->out + kept->size, names[i].data, names[i].size);
        kept->size += names[i].size;
    }
}

/* Leaving the record out would let a writer hide from the history of a shared object, by writing
 * to a private one in the same transaction. No part of the copy is longer than the original. */
static struct span copy_readable(const struct read_scope *scope, const struct stream_entry *entry,
                                 struct buf *room)
{
    const enum event_type type = entry->topic.type;
    const size_t size = entry->record.event.size;
    uint8_t *bytes = buf_reserve(room, 3 * size);
    struct writer kept = writer_of(bytes, size);
    UNCLEARED union event_payload payload;
    struct wire_event event;

    MUST(bytes != nullptr && wire_decode_as(WIRE_event, entry->record.event, &event) == WIRE_OK &&
         event_payload_decode(type, event.payload, &payload).verdict == PAYLOAD_OK);
    struct span *field =
        event_has_edits(type) ? &payload.ObjectsChanged.changes : &payload.ObjectsRemoved.names;
    (event_has_edits(type) ? keep_writes : keep_names)(scope, *field, &kept);
    if (kept.size == 0 || kept.overflow)
        return span_of(nullptr, 0);
    *field = span_of(bytes, kept.size);
    event.payload = span_of(bytes + size, event_payload_encode(type, &payload, bytes + size, size));
    return span_of(bytes + 2 * size, wire_encode(WIRE_event, &event, bytes + 2 * size, size));
}

struct span stream_reader_event(const struct read_scope *scope, const struct stream_entry *entry,
                                struct buf *room)
{
    const struct stream_topic *topic = &entry->topic;
    struct read_item item = {SUBJECT_RECORD, .event = entry->record.event,
                             .is_of_t0 =
                                 topic->type != EVENT_NONE && approval_is_needed(topic->type)};

    if (entry->record.bundle != nullptr)
        item.key = entry->record.bundle->body.actor;
    if (read_right_allows(scope, &item))
        return item.event;
    const bool has_several = event_has_edits(topic->type) || topic->type == EVENT_ObjectsRemoved;
    return has_several && topic->objects.size > 0 ? copy_readable(scope, entry, room)
                                                  : span_of(nullptr, 0);
}
