#include "common/pure/stream/stream_objects.h"

#include "common/pure/base/must.h"
#include "common/pure/event/outcome.h"
#include "common/pure/step/step.h"
#include "common/pure/wire/wire_quick.h"

static_assert(OBJECT_WRITES_MAX * 64u + 128u <= STREAM_ITEM_EXTRA_BYTES,
              "a change adds counters and a lease's id to its edit");

/* False: the record is not of this type, or is malformed. */
static bool open_payload(const struct stream_entry *entry, enum event_type type,
                         union event_payload *ret_payload)
{
    struct wire_event event;

    return entry->topic.type == type &&
           wire_decode_as(WIRE_event, entry->record.event, &event) == WIRE_OK &&
           event_payload_decode(type, event.payload, ret_payload).verdict == PAYLOAD_OK;
}

/* What the entry's writes found, from the next record. It is empty if they found nothing. */
static void read_history(const struct stream_segment *segment, const struct stream_entry *entry,
                         struct object_history *ret_history)
{
    const struct stream_entry *next = entry + 1;
    bool has_edits = entry->topic.type == EVENT_ObjectsTransacted;
    UNCLEARED union event_payload payload;

    if (next == segment->entries + segment->n || next->record.bundle != nullptr ||
        !open_payload(next, has_edits ? EVENT_ObjectsSettled : EVENT_ObjectsReplaced, &payload) ||
        !object_history_decode(has_edits ? payload.ObjectsSettled.history
                                         : payload.ObjectsReplaced.history,
                               has_edits, ret_history))
        ret_history->n = 0;
}

static struct object_change change_of_put(const struct object_edit *edit,
                                          const struct object_past *past, uint64_t revision)
{
    return (struct object_change){OBJECT_WAS_PUT,
                                  {.name = edit->name,
                                   .revision = revision,
                                   .created = past->created != 0 ? past->created : revision,
                                   .n_changes = past->n_changes + 1,
                                   .value = edit->value,
                                   .lease = edit->lease,
                                   .lease_id = edit->lease_id}};
}

static void add_writes(const struct stream_segment *segment, const struct stream_entry *entry,
                       uint64_t revision, struct object_changes *changes)
{
    static const struct object_past absent = {0, 0, 0};
    UNCLEARED struct object_edits edits;
    UNCLEARED struct object_history history;
    uint32_t n_writes = 0;

    object_edits_reopen(entry->topic.objects, &edits);
    read_history(segment, entry, &history);
    for (uint32_t i = 0; i < edits.n; i++) {
        const struct object_edit *edit = &edits.list[i];
        bool has_run = entry->topic.type == EVENT_ObjectsChanged ||
                       (n_writes < history.n && history.list[n_writes].edit == i);
        if (!object_edit_writes(edit) || !has_run)
            continue;
        const struct object_past *past = n_writes < history.n ? &history.list[n_writes] : &absent;
        n_writes++;
        if (edit->action == OBJECT_PUT)
            changes->list[changes->n++] = change_of_put(edit, past, revision);
        else if (past->created != 0)
            changes->list[changes->n++] = (struct object_change){
                OBJECT_WAS_DELETED,
                {.name = edit->name, .revision = revision, .omits_value = true}};
    }
}

/* `entry` is the record that has told it. */
static uint64_t votes_version_of(const struct stream_segment *segment,
                                 const struct stream_entry *entry,
                                 const struct payload_ObjectStepped *told)
{
    const struct stream_entry *next = entry + 1;
    UNCLEARED union event_payload payload;

    return next < segment->entries + segment->n && next->record.bundle == nullptr &&
                   open_payload(next, EVENT_ApproversNamed, &payload)
               ? payload.ApproversNamed.votes_version
               : told->votes_version;
}

/* Without the value, and without the creator of a new object. */
static struct object_change change_of_typed(const struct stream_segment *segment,
                                            const struct stream_entry *entry,
                                            const struct payload_ObjectStepped *told,
                                            uint64_t revision)
{
    if (told->state.size == 0)
        return (struct object_change){
            OBJECT_WAS_DELETED,
            {.name = told->resource, .revision = revision, .omits_value = true}};
    return (struct object_change){
        OBJECT_WAS_PUT,
        {.name = told->resource,
         .revision = revision,
         .created = told->created != 0 ? told->created : revision,
         .n_changes = told->changes != 0 ? told->changes : 1,
         .omits_value = told->keeps_value != 0,
         .lease = told->lease,
         .lease_id = told->lease_id,
         .typed = {told->type, told->state, told->creator, told->lapses_ms,
                   told->request != 0 ? told->request : revision, told->yes, told->no,
                   votes_version_of(segment, entry, told)}}};
}

/* Only a step is followed by an ObjectStepped, and only if it has changed its object. */
static void add_step(const struct stream_segment *segment, const struct stream_entry *entry,
                     uint64_t revision, struct object_changes *changes)
{
    const struct stream_entry *next = entry + 1;
    UNCLEARED union event_payload payload;
    struct step_envelope envelope;
    struct wire_event event;

    if (next == segment->entries + segment->n || next->record.bundle != nullptr ||
        !open_payload(next, EVENT_ObjectStepped, &payload) ||
        wire_decode_as(WIRE_event, entry->record.event, &event) != WIRE_OK ||
        step_envelope_decode(event.payload, &envelope).verdict != PAYLOAD_OK)
        return;
    struct object_change *change = &changes->list[changes->n++];
    *change = change_of_typed(segment, next, &payload.ObjectStepped, revision);
    if (!change->fact.omits_value)
        change->fact.value = step_data(&envelope);
    if (change->fact.n_changes == 1)
        change->fact.typed.creator = entry->record.bundle->body.actor;
}

static void add_removed(const struct payload_ObjectsRemoved *removed, uint64_t revision,
                        struct object_changes *changes)
{
    struct span names[SMALL_WRITES_MAX];

    changes->n = object_names_split(removed->names, names);
    for (uint32_t i = 0; i < changes->n; i++)
        changes->list[i] = (struct object_change){removed->lease.size > 0 ? OBJECT_HAS_EXPIRED
                                                                          : OBJECT_WAS_DELETED,
                                                  {.name = names[i],
                                                   .revision = revision,
                                                   .omits_value = true,
                                                   .lease = removed->lease,
                                                   .lease_id = removed->lease_id}};
}

void stream_object_changes(const struct stream_segment *segment, uint64_t position,
                           uint64_t revision, struct object_changes *ret_changes)
{
    const struct stream_entry *entry = stream_entry_at(segment, STREAM_RECORDS, position);
    UNCLEARED union event_payload payload;

    ret_changes->n = 0;
    if (entry->record.code != OUTCOME_APPLIED)
        return;
    if (event_has_edits(entry->topic.type))
        add_writes(segment, entry, revision, ret_changes);
    else if (entry->record.bundle != nullptr && entry->topic.objects.size > 0)
        add_step(segment, entry, revision, ret_changes);
    else if (open_payload(entry, EVENT_ObjectsRemoved, &payload))
        add_removed(&payload.ObjectsRemoved, revision, ret_changes);
    else if (open_payload(entry, EVENT_ObjectLapsed, &payload))
        ret_changes->list[ret_changes->n++] =
            change_of_typed(segment, entry, &payload.ObjectStepped, revision);
    else if (open_payload(entry, EVENT_ObjectExpired, &payload))
        ret_changes->list[ret_changes->n++] =
            (struct object_change){OBJECT_HAS_EXPIRED,
                                   {.name = payload.ObjectExpired.name,
                                    .revision = revision,
                                    .omits_value = true,
                                    .lease = payload.ObjectExpired.lease,
                                    .lease_id = payload.ObjectExpired.lease_id}};
}

static void drop_hidden(const struct stream_segment *segment, struct object_changes *changes)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < changes->n; i++)
        if (segment->shows_object(segment->reader, changes->list[i].fact.name))
            changes->list[n++] = changes->list[i];
    changes->n = n;
}

size_t stream_objects_encode(const struct stream_segment *segment, const struct eras *eras,
                             uint64_t position, uint8_t *out)
{
    const struct stream_entry *entry = stream_entry_at(segment, STREAM_RECORDS, position);
    const struct wire_stream_objects head = {position, segment->epoch, segment->height,
                                             segment->time_ms, span_of(nullptr, 0)};
    UNCLEARED struct object_changes changes;

    stream_object_changes(segment, position, stream_revision_of(eras, position), &changes);
    if (segment->shows_object != nullptr)
        drop_hidden(segment, &changes);
    if (changes.n == 0)
        return 0;
    /* The changes are the item's last field, and are written in place. */
    struct writer item = writer_of(out, stream_item_room(entry));
    item.size = wire_encode(WIRE_stream_objects, &head, out, item.capacity);
    struct writer writer = writer_of(out + item.size, item.capacity - item.size);
    for (uint32_t i = 0; i < changes.n; i++)
        object_change_write(&changes.list[i], &writer);
    if (entry->n_before + entry->n_after > 0) {
        writer_array(&writer, 2);
        writer_u64(&writer, entry->n_before);
        writer_u64(&writer, entry->n_after);
    }
    writer_fill_bin(&item, writer.size);
    MUST(!writer.overflow && !item.overflow);
    return item.size;
}

uint64_t stream_position_of_revision(const struct eras *eras, uint64_t revision)
{
    uint64_t token = revision > 0 ? revision - 1 : 0, end = UINT64_MAX;

    for (uint32_t i = eras->n; i > 0; i--) {
        const struct era *era = &eras->list[i - 1];
        if (token >= era->offset + era->first_seq)
            return token - era->offset < end ? token - era->offset : end;
        end = era->first_seq;
    }
    return 0; /* before all known eras: the node says that this is pruned */
}
