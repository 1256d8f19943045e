#include "common/pure/stream/stream_party.h"

#include "common/pure/governance/rules.h"

static struct party party_of(struct attribution attribution, const struct stream_entry *entry,
                             enum stream_kind kind)
{
    struct party party = attribution_party(&attribution);

    /* A record has its actor. */
    if (!party_is_set(&party) && entry->change == CHANGE_GRANTED && kind == STREAM_CHANGES)
        party.key = entry->record.bundle->body.actor;
    return party;
}

size_t stream_party_encode(const struct stream_segment *segment, enum stream_kind kind,
                           const struct stream_entry *entry, bool takes_signers,
                           uint8_t out[STREAM_PARTY_BYTES_MAX])
{
    const bool is_whole = takes_signers && segment->rules >= RULES_PARTIES_OF_ACTS;
    struct attribution attribution = entry->attribution;

    if (!is_whole && (segment->rules < RULES_PARTIES || kind == STREAM_OBJECTS))
        return 0;
    if (!is_whole)
        attribution.signer_named = span_of(nullptr, 0);
    const struct party party = party_of(attribution, entry, kind);
    const struct wire_stream_signer whole = {party.key, joint_name_span(&party.member), party.login,
                                             party.signers};
    if (!party_is_set(&party))
        return 0;
    return is_whole ? wire_encode(WIRE_stream_signer, &whole, out, STREAM_PARTY_BYTES_MAX)
                    : wire_encode(WIRE_stream_party,
                                  &(struct wire_stream_party){whole.key, whole.member}, out,
                                  STREAM_PARTY_BYTES_MAX);
}

static bool decode(struct span bytes, struct party *ret_party)
{
    struct wire_stream_signer whole;
    struct wire_stream_party part;

    if (wire_decode_as(WIRE_stream_party, bytes, &part) == WIRE_OK)
        whole = (struct wire_stream_signer){.key = part.key, .member = part.member};
    else if (wire_decode_as(WIRE_stream_signer, bytes, &whole) != WIRE_OK)
        return false;
    *ret_party = (struct party){whole.key, joint_name_of(whole.member), whole.login, whole.signers};
    return true;
}

struct span stream_party_split(struct span item, struct party *ret_party)
{
    struct reader reader = reader_of(item);
    struct party party = {.key = {{0}}};

    reader_skip(&reader, 2);
    const size_t size = (size_t)(reader.at - item.data);
    const bool has_party = reader.verdict == WIRE_OK && !reader_is_done(&reader) &&
                           decode(span_of(reader.at, item.size - size), &party);

    if (ret_party != nullptr)
        *ret_party = party;
    return has_party ? span_of(item.data, size) : item;
}
