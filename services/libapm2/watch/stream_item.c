#include "services/libapm2/watch/stream_item.h"

#include "common/pure/stream/stream_party.h"

static bool read_change(struct span bytes, struct stream_item *item)
{
    struct wire_stream_change change;

    if (wire_decode_as(WIRE_stream_change, stream_party_split(bytes, nullptr), &change) != WIRE_OK)
        return false;
    item->topic.resource = change.resource;
    item->epoch = change.epoch;
    return change.kind > CHANGE_NONE && change.kind <= CHANGE_EXPIRED && change.resource.size > 0 &&
           (change.holder.size > 0) == (change.kind != CHANGE_RELEASED);
}

static bool read_record(struct span bytes, struct stream_item *item)
{
    struct wire_stream_record record;
    struct wire_event event;

    if (wire_decode_as(WIRE_stream_record, stream_party_split(bytes, nullptr), &record) != WIRE_OK)
        return false;
    item->topic = stream_topic_of(record.event);
    item->epoch = record.epoch;
    if (item->topic.type == EVENT_NONE &&
        wire_decode_as(WIRE_event, record.event, &event) == WIRE_OK)
        item->type_name = event.type;
    return true;
}

static bool read_objects(struct span bytes, struct stream_item *item)
{
    struct object_changes *changes = &item->changes;

    if (wire_decode_as(WIRE_stream_objects, stream_party_split(bytes, &item->party),
                       &item->record) != WIRE_OK)
        return false;
    item->epoch = item->record.epoch;
    struct reader reader = reader_of(item->record.changes);
    for (; changes->n < OBJECT_WRITES_MAX && reader_peek(&reader) == READER_UINT; changes->n++) {
        struct object_change *change = &changes->list[changes->n];
        if (!object_change_read(&reader, change) ||
            !object_name_is_valid(change->fact.name, OBJECT_NAME_MAX))
            return false;
    }
    if (changes->n == 0)
        return false;
    item->complete_at = changes->list[0].fact.revision;
    if (!reader_is_done(&reader) && reader_array(&reader, 2) == 2) {
        uint64_t n_before = reader_u64(&reader);
        item->complete_at += reader_u64(&reader);
        for (uint32_t i = 0; i < changes->n; i++)
            changes->list[i].fact.revision -= n_before;
    }
    return reader_is_done(&reader);
}

bool stream_item_read(enum stream_kind kind, struct span bytes, struct stream_item *ret_item)
{
    static bool (*const readers[])(struct span, struct stream_item *) = {
        [STREAM_CHANGES] = read_change,
        [STREAM_RECORDS] = read_record,
        [STREAM_OBJECTS] = read_objects,
    };

    ret_item->topic = (struct stream_topic){.type = EVENT_NONE};
    ret_item->type_name = span_of(nullptr, 0);
    ret_item->changes.n = 0;
    return readers[kind](bytes, ret_item) && ret_item->epoch <= INT64_MAX;
}
