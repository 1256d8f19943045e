#include "common/pure/step/step.h"
#include "common/pure/event/cost.h"

/* Deeper than any payload schema allows. */
constexpr unsigned DATA_DEPTH_MAX = 16;

enum field {
    FIELD_PASSES,
    FIELD_RESOURCE,
    FIELD_STATE,
    FIELD_DATA,
    FIELD_IF_REVISION,
    FIELD_IF_DIGEST,
    FIELD_LEASE,
    FIELD_LEASE_ID,
    FIELD_TTL_MS,
    FIELD_BEFORE_MS,
    FIELD_VOTE,
    FIELD_REQUEST,
    N_FIELDS
};

#define AT(member) offsetof(struct step_envelope, member)
#define ROW(name, kind, min, max)                                                                  \
    {#name, sizeof(#name) - 1, EVENT_KIND_##kind, false, min, max, AT(name)}

/* `data` and `vote` have readers of their own. */
static const struct event_field fields[N_FIELDS] = {
    [FIELD_PASSES] = ROW(passes, u64, 2, COST_PASSES_MAX),
    [FIELD_RESOURCE] = ROW(resource, str, 1, EVENT_RESOURCE_MAX),
    [FIELD_STATE] = ROW(state, str, 1, ID_BYTES_MAX),
    [FIELD_DATA] = ROW(data, bytes, 1, EVENT_BYTES_MAX),
    [FIELD_IF_REVISION] = ROW(if_revision, u64, 0, EVENT_TIME_MAX_MS),
    [FIELD_IF_DIGEST] = ROW(if_digest, hash, 32, 32),
    [FIELD_LEASE] = ROW(lease, str, 1, EVENT_RESOURCE_MAX),
    [FIELD_LEASE_ID] = ROW(lease_id, hash, 32, 32),
    [FIELD_TTL_MS] = ROW(ttl_ms, u64, 1, EVENT_TTL_MAX_MS),
    [FIELD_BEFORE_MS] = ROW(before_ms, u64, 1, EVENT_TIME_MAX_MS),
    [FIELD_VOTE] = ROW(vote, str, 2, 7),
    [FIELD_REQUEST] = ROW(request, u64, 1, EVENT_TIME_MAX_MS),
};

static const char *const votes[] = {"", "yes", "no", "retract", "cancel"};

const char *step_vote_name(enum step_vote vote)
{
    return votes[vote];
}

enum step_vote step_vote_named(struct span name)
{
    enum step_vote vote = STEP_VOTE_CANCEL;

    while (vote != STEP_VOTE_NONE && !span_eq(name, span_of(votes[vote], strlen(votes[vote]))))
        vote--;
    return vote;
}

bool step_name_is_valid(struct span name)
{
    if (name.size > 0 && memchr(name.data, '.', name.size) != nullptr)
        return true;
    enum event_type type = event_type_of(name);
    return type != EVENT_NONE && event_info(type)->status == EVENT_LATER;
}

struct span step_data(const struct step_envelope *envelope)
{
    static const uint8_t empty_map = 0x80;

    return envelope->data.size > 0 ? envelope->data : span_of(&empty_map, 1);
}

/* ---- reading ---- */

static struct span name_of(enum field field)
{
    return span_of(fields[field].name, fields[field].name_size);
}

static enum payload_verdict read_data(struct reader *reader, struct span *ret_data)
{
    const uint8_t *start = reader->at;

    if (reader_peek(reader) != READER_MAP)
        return PAYLOAD_BAD_KIND;
    reader_skip(reader, DATA_DEPTH_MAX);
    *ret_data = span_of(start, (size_t)(reader->at - start));
    return reader->verdict == WIRE_OK ? PAYLOAD_OK : PAYLOAD_MALFORMED;
}

static enum payload_verdict read_vote(struct reader *reader, bool is_basic,
                                      enum step_vote *ret_vote)
{
    if (reader_peek(reader) != READER_STR)
        return PAYLOAD_BAD_KIND;
    const enum step_vote vote = step_vote_named(reader_str(reader, SIZE_MAX));
    if (vote == STEP_VOTE_NONE || (is_basic && vote > STEP_VOTE_NO))
        return PAYLOAD_OUT_OF_RANGE;
    *ret_vote = vote;
    return PAYLOAD_OK;
}

static struct payload_fault read_field(struct reader *reader, bool is_basic, uint32_t *seen,
                                       struct step_envelope *envelope)
{
    const struct span name = reader_str(reader, SIZE_MAX);
    enum field field = is_basic || *seen != 0 ? FIELD_RESOURCE : FIELD_PASSES;
    enum payload_verdict verdict;

    if (reader->verdict != WIRE_OK)
        return (struct payload_fault){PAYLOAD_MALFORMED, ""};
    while (field < N_FIELDS && !span_eq(name, name_of(field)))
        field++;
    if (field == N_FIELDS)
        return (struct payload_fault){PAYLOAD_UNKNOWN_FIELD, ""};
    if ((*seen >> field & 1) != 0)
        verdict = PAYLOAD_DUPLICATE_FIELD;
    else if (field == FIELD_DATA)
        verdict = read_data(reader, &envelope->data);
    else if (field == FIELD_VOTE)
        verdict = read_vote(reader, is_basic, &envelope->vote);
    else
        verdict =
            event_field_read(reader, &fields[field], (uint8_t *)envelope + fields[field].offset);
    *seen |= 1u << field;
    return (struct payload_fault){verdict, fields[field].name};
}

/* N_FIELDS: none. */
static enum field find_missing(const struct step_envelope *envelope)
{
    if (envelope->resource.size == 0)
        return FIELD_RESOURCE;
    if (envelope->lease.size == 0 && !hash_is_zero(&envelope->lease_id))
        return FIELD_LEASE;
    if (envelope->vote == STEP_VOTE_NONE)
        return envelope->request != 0 ? FIELD_VOTE : N_FIELDS;
    return envelope->request == 0 ? FIELD_REQUEST : N_FIELDS;
}

static struct payload_fault decode(struct span payload, bool is_basic,
                                   struct step_envelope *ret_envelope)
{
    struct reader reader = reader_of(payload);
    struct step_envelope envelope = {.vote = STEP_VOTE_NONE};
    uint32_t seen = 0;

    for (uint32_t n = reader_map(&reader, UINT32_MAX); n > 0; n--) {
        const struct payload_fault found = read_field(&reader, is_basic, &seen, &envelope);
        if (found.verdict != PAYLOAD_OK)
            return found;
    }
    if (!reader_is_done(&reader))
        return (struct payload_fault){PAYLOAD_MALFORMED, ""};
    enum field missing = find_missing(&envelope);
    if (missing != N_FIELDS)
        return (struct payload_fault){PAYLOAD_MISSING_FIELD, fields[missing].name};
    envelope.has_if_revision = (seen >> FIELD_IF_REVISION & 1) != 0;
    *ret_envelope = envelope;
    return (struct payload_fault){PAYLOAD_OK, ""};
}

struct payload_fault step_envelope_decode(struct span payload, struct step_envelope *ret_envelope)
{
    return decode(payload, false, ret_envelope);
}

struct payload_fault step_envelope_decode_basic(struct span payload,
                                                struct step_envelope *ret_envelope)
{
    return decode(payload, true, ret_envelope);
}

/* ---- writing ---- */

static bool is_given(const struct step_envelope *envelope, enum field field)
{
    if (field == FIELD_IF_REVISION)
        return envelope->has_if_revision;
    if (field == FIELD_VOTE)
        return envelope->vote != STEP_VOTE_NONE;
    return event_field_is_given(&fields[field], (const uint8_t *)envelope + fields[field].offset);
}

static void write_data(struct writer *writer, struct span data)
{
    writer->overflow |= data.size > writer->capacity - writer->size;
    if (writer->overflow)
        return;
    memcpy(writer->out + writer->size, data.data, data.size);
    writer->size += data.size;
}

size_t step_envelope_encode(const struct step_envelope *envelope, uint8_t *out, size_t capacity)
{
    struct writer writer = writer_of(out, capacity);
    uint32_t n = 0;

    for (enum field field = 0; field < N_FIELDS; field++)
        n += is_given(envelope, field);
    writer_map(&writer, n);
    for (enum field field = 0; field < N_FIELDS; field++) {
        if (!is_given(envelope, field))
            continue;
        writer_str(&writer, name_of(field));
        if (field == FIELD_DATA)
            write_data(&writer, envelope->data);
        else if (field == FIELD_VOTE)
            writer_str(&writer, span_of(votes[envelope->vote], strlen(votes[envelope->vote])));
        else
            event_field_write(&writer, fields[field].kind,
                              (const uint8_t *)envelope + fields[field].offset);
    }
    return writer.overflow ? 0 : writer.size;
}

size_t step_event_encode(const struct step_head *head, struct span payload, uint8_t *out,
                         size_t capacity)
{
    const struct wire_event event = {
        .type = head->name,
        .schema = head->digest,
        .canonicalizer = span_of(EVENT_CANONICALIZER, sizeof(EVENT_CANONICALIZER) - 1),
        .canonicalizer_version = EVENT_CANONICALIZER_VERSION,
        .hlc_wall_ms = head->hlc_wall_ms,
        .hlc_counter = head->hlc_counter,
        .payload = payload,
    };

    return wire_encode(WIRE_event, &event, out, capacity);
}
