#include "common/pure/stream/stream_party.h"

#include "common/pure/event/joint.h"

size_t stream_party_encode(const struct stream_segment *segment, enum stream_kind kind,
                           const struct stream_entry *entry, uint8_t out[STREAM_PARTY_BYTES_MAX])
{
    struct wire_stream_party party = {.member = span_of("", 0)};
    UNCLEARED union event_payload payload;

    if (!segment->has_parties || kind == STREAM_OBJECTS)
        return 0;
    if (entry->is_act_of_t0)
        party.key = joint_root_key;
    else if (entry->attribution.size > 0 &&
             event_payload_decode(EVENT_PartyNamed, entry->attribution, &payload).verdict ==
                 PAYLOAD_OK)
        party = (struct wire_stream_party){payload.PartyNamed.issuer, payload.PartyNamed.member};
    else if (entry->change == CHANGE_GRANTED && kind == STREAM_CHANGES) /* a record has its actor */
        party.key = entry->record.bundle->body.actor;
    else
        return 0;
    return wire_encode(WIRE_stream_party, &party, out, STREAM_PARTY_BYTES_MAX);
}

struct span stream_party_split(struct span item, struct wire_stream_party *ret_party)
{
    struct reader reader = reader_of(item);
    struct wire_stream_party party;

    reader_skip(&reader, 2);
    const size_t size = (size_t)(reader.at - item.data);
    const bool has_party =
        reader.verdict == WIRE_OK && !reader_is_done(&reader) &&
        wire_decode_as(WIRE_stream_party, span_of(reader.at, item.size - size), &party) == WIRE_OK;

    if (ret_party != NULL)
        *ret_party = has_party ? party : (struct wire_stream_party){.key = {{0}}};
    return has_party ? span_of(item.data, size) : item;
}
