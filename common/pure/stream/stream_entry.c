#include "common/pure/stream/stream_entry.h"

#include "common/pure/base/must.h"
#include "common/pure/event/lease_id.h"
#include "common/pure/event/outcome.h"

static enum change_kind change_of(const struct record *record, const struct stream_topic *topic)
{
    if (record->code != OUTCOME_APPLIED || topic->resource.size == 0)
        return CHANGE_NONE;
    if (topic->type == EVENT_LeaseIssued)
        return record->bundle != nullptr ? CHANGE_GRANTED : CHANGE_OFFERED;
    if (topic->type == EVENT_LeaseReleased)
        return CHANGE_RELEASED;
    return topic->type == EVENT_LeaseExpired ? CHANGE_EXPIRED : CHANGE_NONE;
}

/* Of an entry that is a change. Its payload was decoded before, for its topic. */
static struct wire_stream_change describe(const struct stream_entry *entry)
{
    const struct record *record = &entry->record;
    struct wire_stream_change change = {.kind = entry->change, .resource = entry->topic.resource};
    UNCLEARED union event_payload payload;
    struct wire_event event;

    MUST(wire_decode_as(WIRE_event, record->event, &event) == WIRE_OK);
    MUST(event_payload_decode(entry->topic.type, event.payload, &payload).verdict == PAYLOAD_OK);
    if (entry->change == CHANGE_RELEASED) {
        change.lease_id = payload.LeaseReleased.lease_id;
    } else if (entry->change == CHANGE_EXPIRED) {
        change.holder = payload.LeaseExpired.holder;
        change.lease_id = payload.LeaseExpired.lease_id;
    } else {
        change.holder = payload.LeaseIssued.holder;
    }
    if (entry->change == CHANGE_GRANTED)
        change.lease_id = lease_id(&record->bundle->id, record->position);
    return change;
}

/* A lease may also end right after its own grant, so the ids decide. */
static bool is_replaced_by(const struct stream_entry *end, const struct stream_entry *grant)
{
    if (end->change != CHANGE_EXPIRED || grant->change != CHANGE_GRANTED ||
        !span_eq(end->topic.resource, grant->topic.resource))
        return false;
    const struct hash ended = describe(end).lease_id, granted = describe(grant).lease_id;
    return !hash_eq(&ended, &granted);
}

/* An ObjectsSettled says how many records after it belong to one revision. */
static void join_revision(struct stream_entry *entry, struct stream_entry *previous)
{
    UNCLEARED union event_payload payload;
    struct wire_event event;

    if (previous != nullptr && previous->n_after > 0) {
        entry->n_before = previous->n_before + 1;
        entry->n_after = previous->n_after - 1;
        return;
    }
    if (entry->topic.type != EVENT_ObjectsSettled || entry->record.bundle != nullptr ||
        wire_decode_as(WIRE_event, entry->record.event, &event) != WIRE_OK ||
        event_payload_decode(EVENT_ObjectsSettled, event.payload, &payload).verdict != PAYLOAD_OK)
        return;
    entry->n_after = (uint32_t)payload.ObjectsSettled.following;
    if (previous == nullptr || entry->n_after == 0 ||
        !hash_is_zero(&payload.ObjectsSettled.lease_id))
        return;
    entry->n_before = 1;
    previous->n_after = entry->n_after + 1;
}

uint32_t stream_entries_read(struct records *records, struct span space,
                             struct stream_entry *ret_entries, uint32_t max)
{
    struct record record;
    uint32_t n = 0;
    struct attributing attributing = {.of_acts.is_act_of_t0 = false};

    while (records_next(records, &record)) {
        if (!span_eq(record.space, space) || n++ >= max)
            continue;
        struct stream_entry *entry = &ret_entries[n - 1];
        *entry = (struct stream_entry){.record = record, .topic = stream_topic_of(record.event)};
        entry->change = change_of(&record, &entry->topic);
        entry->is_replaced = n > 1 && is_replaced_by(entry, entry - 1);
        entry->attribution = attribution_next(&attributing, records, &record);
        join_revision(entry, n > 1 ? entry - 1 : nullptr);
    }
    return n;
}

const struct stream_entry *stream_entry_at(const struct stream_segment *segment,
                                           enum stream_kind kind, uint64_t position)
{
    uint64_t i = position - segment->first_seq;

    MUST(i < segment->n);
    const struct stream_entry *entry = &segment->entries[i];
    if (kind == STREAM_RECORDS)
        return entry;
    if (kind == STREAM_OBJECTS)
        return entry->record.code == OUTCOME_APPLIED && entry->topic.objects.size > 0 ? entry
                                                                                      : nullptr;
    if (entry->is_replaced)
        return entry - 1;
    if (i + 1 < segment->n && entry[1].is_replaced)
        return entry + 1;
    return entry->change != CHANGE_NONE ? entry : nullptr;
}

static size_t encode_change(const struct stream_segment *segment, const struct stream_entry *entry,
                            uint64_t position, uint8_t *out)
{
    struct wire_stream_change change = describe(entry);

    change.position = position;
    change.epoch = segment->epoch;
    change.height = segment->height;
    change.time_ms = segment->time_ms;
    change.seq = segment->first_seq + (uint64_t)(entry - segment->entries);
    return wire_encode(WIRE_stream_change, &change, out, stream_item_room(entry));
}

static size_t encode_record(const struct stream_segment *segment, const struct stream_entry *entry,
                            uint64_t position, uint8_t *out)
{
    const struct record *record = &entry->record;
    struct wire_stream_record item = {
        .position = position,
        .epoch = segment->epoch,
        .height = segment->height,
        .time_ms = segment->time_ms,
        .block = segment->block,
        .index = record->index,
        .code = record->code,
        .in_bundle = record->position,
        .is_replaced = entry->is_replaced,
        .event = record->event,
    };

    if (record->bundle != nullptr) {
        item.bundle = record->bundle->id;
        item.actor = record->bundle->body.actor;
    }
    return wire_encode(WIRE_stream_record, &item, out, stream_item_room(entry));
}

size_t stream_item_encode(const struct stream_segment *segment, enum stream_kind kind,
                          uint64_t position, uint8_t *out)
{
    const struct stream_entry *entry = stream_entry_at(segment, kind, position);

    MUST(entry != nullptr && kind != STREAM_OBJECTS);
    size_t size = kind == STREAM_CHANGES ? encode_change(segment, entry, position, out)
                                         : encode_record(segment, entry, position, out);
    MUST(size > 0);
    return size;
}
