#include "common/pure/wire/wire.h"

#include "common/pure/base/must.h"
#include "common/pure/wire/wire_desc.h"
#include "common/pure/wire/wire_quick.h"

/* On a copy, as in wire_quick.h. */
QUICK void quick_fail(struct reader *reader, enum wire_verdict verdict)
{
    struct reader copy = *reader;

    reader_fail(&copy, verdict);
    *reader = copy;
}

/* A bin of exactly `size` bytes: a hash of 31 is no hash. */
QUICK void decode_fixed(struct reader *reader, size_t size, void *out)
{
    struct span bytes = quick_read_bin(reader, SIZE_MAX);

    if (bytes.size != size)
        reader_fail(reader, WIRE_BAD_TYPE);
    else
        memcpy(out, bytes.data, size);
}

static void decode_rank(struct reader *reader, struct rank *out)
{
    if (quick_read_array(reader, UINT32_MAX) != 3)
        reader_fail(reader, WIRE_BAD_TYPE);
    out->epoch = quick_read_u64(reader);
    out->term = quick_read_u64(reader);
    out->seq = quick_read_u64(reader);
}

static void decode_hashes(struct reader *reader, uint32_t limit, struct span *out)
{
    *out = quick_read_bin(reader, limit * sizeof(struct hash));
    if (out->size % sizeof(struct hash) != 0)
        reader_fail(reader, WIRE_BAD_TYPE);
}

static void decode_blobs(struct reader *reader, uint32_t limit, struct blobs *out)
{
    uint32_t n = quick_read_array(reader, limit);
    const uint8_t *start = reader->at;

    for (uint32_t i = 0; i < n && reader->verdict == WIRE_OK; i++) {
        quick_read_ahead(reader);
        (void)quick_read_bin(reader, SIZE_MAX);
    }
    *out = (struct blobs){n, nullptr, span_of(start, (size_t)(reader->at - start))};
}

QUICK void decode_field(struct reader *reader, enum wire_kind kind, uint32_t limit, void *out)
{
    switch (kind) {
    case WIRE_KIND_u64:
        *(uint64_t *)out = quick_read_u64(reader);
        return;
    case WIRE_KIND_hash:
        decode_fixed(reader, sizeof(struct hash), out);
        return;
    case WIRE_KIND_key:
        decode_fixed(reader, sizeof(struct key), out);
        return;
    case WIRE_KIND_sig:
        decode_fixed(reader, sizeof(struct sig), out);
        return;
    case WIRE_KIND_rank:
        decode_rank(reader, out);
        return;
    case WIRE_KIND_str:
        *(struct span *)out = quick_read_str(reader, limit);
        return;
    case WIRE_KIND_bytes:
        *(struct span *)out = quick_read_bin(reader, limit);
        return;
    case WIRE_KIND_hashes:
        decode_hashes(reader, limit, out);
        return;
    case WIRE_KIND_blobs:
        decode_blobs(reader, limit, out);
        return;
    }
}

/* The array's head and the id. Returns the number of fields that follow. */
QUICK uint32_t decode_head(struct reader *reader, uint64_t *ret_id)
{
    uint32_t n = quick_read_array(reader, UINT32_MAX);

    if (n == 0) {
        quick_fail(reader, WIRE_FIELD_COUNT);
        return 0;
    }
    *ret_id = quick_read_u64(reader);
    return n - 1;
}

static enum wire_verdict decode_fields(struct reader *reader, uint32_t n_fields,
                                       const struct wire_desc *desc, void *out)
{
    if (n_fields != desc->n_fields)
        reader_fail(reader, WIRE_FIELD_COUNT);
    for (uint32_t i = 0; i < desc->n_fields && reader->verdict == WIRE_OK; i++) {
        const struct wire_field *field = &desc->fields[i];
        decode_field(reader, field->kind, field->limit, (uint8_t *)out + field->offset);
    }
    if (reader->at != reader->end)
        reader_fail(reader, WIRE_TRAILING);
    return reader->verdict;
}

enum wire_verdict wire_decode(struct span bytes, struct wire_message *ret_message)
{
    struct reader reader = quick_reader(bytes);
    uint64_t id = 0;
    uint32_t n_fields = decode_head(&reader, &id);
    if (reader.verdict != WIRE_OK)
        return reader.verdict;

    const struct wire_desc *desc = wire_desc_of(id);
    if (desc == nullptr)
        return WIRE_UNKNOWN_ID;

    /* The union's members share its address, whatever the id. */
    struct wire_message message = {.id = desc->id};
    enum wire_verdict verdict = decode_fields(&reader, n_fields, desc, &message.proposal);
    if (verdict == WIRE_OK)
        *ret_message = message;
    return verdict;
}

QUICK const struct hash *read_hash(struct reader *reader)
{
    const struct span bytes = quick_read_bin(reader, SIZE_MAX);

    if (bytes.size != sizeof(struct hash))
        quick_fail(reader, WIRE_BAD_TYPE);
    return (const struct hash *)bytes.data;
}

/* A field waits in a variable of its own until all are good. A struct would be cleared, filled word
 * by word and copied, which takes as long as the decoding. */
#define READ_u64(field, limit) const uint64_t field = quick_read_u64(&reader);
#define READ_hash(field, limit) const struct hash *field = read_hash(&reader);
#define READ_str(field, limit) const struct span field = quick_read_str(&reader, limit);
#define READ_bytes(field, limit) const struct span field = quick_read_bin(&reader, limit);
#define VALUE_u64(field) (field)
#define VALUE_hash(field) (*(field))
#define VALUE_str(field) (field)
#define VALUE_bytes(field) (field)

#define COUNT_FIELD(S, kind, field, limit) +1
#define READ_FIELD(S, kind, field, limit) READ_##kind(field, limit)
#define STORE_FIELD(S, kind, field, limit) ret_event->field = VALUE_##kind(field);

/* Every node reads each event several times, so its fields are spelled out. False: the table's
 * decoder tells what is wrong. */
static bool decode_event(struct span bytes, struct wire_event *ret_event)
{
    struct reader reader = quick_reader(bytes);
    uint64_t id = 0;

    if (decode_head(&reader, &id) != 0 FIELDS_event(COUNT_FIELD, event) || id != WIRE_event)
        return false;
    FIELDS_event(READ_FIELD, event);
    if (reader.verdict != WIRE_OK || reader.at != reader.end)
        return false;
    FIELDS_event(STORE_FIELD, event);
    return true;
}

static enum wire_verdict decode_by_table(enum wire_id id, struct span bytes, void *ret_msg)
{
    const struct wire_desc *desc = wire_desc_of((uint64_t)id);
    MUST(desc != nullptr);

    struct reader reader = quick_reader(bytes);
    uint64_t seen_id = 0;
    uint32_t n_fields = decode_head(&reader, &seen_id);
    if (reader.verdict != WIRE_OK)
        return reader.verdict;
    if (seen_id != (uint64_t)id)
        return WIRE_UNKNOWN_ID;

    UNCLEARED struct wire_message message;
    enum wire_verdict verdict = decode_fields(&reader, n_fields, desc, &message.proposal);
    if (verdict == WIRE_OK)
        memcpy(ret_msg, &message.proposal, desc->size);
    return verdict;
}

enum wire_verdict wire_decode_as(enum wire_id id, struct span bytes, void *ret_msg)
{
    if (id == WIRE_event && decode_event(bytes, ret_msg))
        return WIRE_OK;
    return decode_by_table(id, bytes, ret_msg);
}

bool wire_header_of(struct span proposal, struct wire_header *ret_header)
{
    struct wire_proposal decoded;

    return wire_decode_as(WIRE_proposal, proposal, &decoded) == WIRE_OK &&
           wire_decode_as(WIRE_header, decoded.header, ret_header) == WIRE_OK;
}
