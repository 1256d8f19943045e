#include "common/pure/base/must.h"
#include "common/pure/event/event.h"
#include "common/pure/object/object_edit.h"
#include "common/pure/wire/wire_quick.h"

const char *payload_verdict_text(enum payload_verdict verdict)
{
    switch (verdict) {
    case PAYLOAD_OK:
        return "ok";
    case PAYLOAD_MALFORMED:
        return "not one msgpack map with string keys";
    case PAYLOAD_UNKNOWN_FIELD:
        return "a field that the event type does not have";
    case PAYLOAD_DUPLICATE_FIELD:
        return "given twice";
    case PAYLOAD_MISSING_FIELD:
        return "missing";
    case PAYLOAD_BAD_KIND:
        return "of the wrong type";
    case PAYLOAD_OUT_OF_RANGE:
        return "out of its range, or not printable ASCII";
    }
    MUST_NOT_REACH("a payload verdict");
}

size_t event_kind_bytes(enum event_kind kind)
{
    switch (kind) {
    case EVENT_KIND_key:
        return sizeof(struct key);
    case EVENT_KIND_hash:
        return sizeof(struct hash);
    case EVENT_KIND_sig:
        return sizeof(struct sig);
    case EVENT_KIND_str:
    case EVENT_KIND_u64:
    case EVENT_KIND_bytes:
    case EVENT_KIND_list:
    case EVENT_KIND_edits:
        break;
    }
    return 0;
}

static struct payload_fault fault(enum payload_verdict verdict, const char *field)
{
    return (struct payload_fault){verdict, field};
}

/* A high bit is set if a byte is outside 0x21 to 0x7e. Only such a byte causes a carry. */
static uint64_t unprintable_in(uint64_t word)
{
    const uint64_t ones = UINT64_C(0x0101010101010101);

    return (word | (word + ones) | (word - 0x21 * ones)) & QUICK_HIGH_BITS;
}

/* Printable and without blanks, so that characters are bytes. */
static inline bool is_name(struct span text, uint64_t min, uint64_t max)
{
    if (text.size < min || text.size > max)
        return false;
    if (text.size <= 8)
        return text.size == 0 || unprintable_in(quick_fold(text.data, text.size)) == 0;
    uint64_t found = unprintable_in(quick_load(text.data + text.size - 8, 8));
    for (size_t i = 0; i + 8 < text.size; i += 8)
        found |= unprintable_in(quick_load(text.data + i, 8));
    return found == 0;
}

static bool is_list(const struct event_list *list, uint64_t min, uint64_t max)
{
    if (list->n < min || list->n > max)
        return false;
    for (uint32_t i = 0; i < list->n; i++) {
        if (!is_name(list->items[i], 1, ID_BYTES_MAX))
            return false;
    }
    return true;
}

static const char *flaw_of_edits(struct span bytes, uint64_t n_max)
{
    UNCLEARED struct object_edits edits;

    return object_edits_decode(bytes, n_max, &edits);
}

/* Each kind of fixed size consists of whole words. */
static bool is_zero(const uint8_t *value, size_t size)
{
    for (size_t i = 0; i < size; i += 8)
        if (quick_load(value + i, 8) != 0)
            return false;
    return true;
}

enum payload_verdict event_field_check(const struct event_field *field, const void *value)
{
    bool is_good = false;
    size_t size;

    switch (field->kind) {
    case EVENT_KIND_str:
        is_good = is_name(*(const struct span *)value, field->min, field->max);
        break;
    case EVENT_KIND_u64:
        is_good = *(const uint64_t *)value >= field->min && *(const uint64_t *)value <= field->max;
        break;
    case EVENT_KIND_key:
    case EVENT_KIND_hash:
    case EVENT_KIND_sig:
        /* Zero means absent: no key and no hash is zero. */
        is_good = !is_zero(value, event_kind_bytes(field->kind));
        break;
    case EVENT_KIND_bytes:
        size = ((const struct span *)value)->size;
        is_good = size >= field->min && size <= field->max;
        break;
    case EVENT_KIND_list:
        is_good = is_list(value, field->min, field->max);
        break;
    case EVENT_KIND_edits:
        is_good = flaw_of_edits(*(const struct span *)value, field->max) == nullptr;
        break;
    }
    return is_good ? PAYLOAD_OK : PAYLOAD_OUT_OF_RANGE;
}

QUICK bool is_given(const struct event_field *field, const void *value)
{
    switch (field->kind) {
    case EVENT_KIND_str:
    case EVENT_KIND_bytes:
    case EVENT_KIND_edits:
        return ((const struct span *)value)->size > 0;
    case EVENT_KIND_u64:
        return *(const uint64_t *)value != 0;
    case EVENT_KIND_key:
    case EVENT_KIND_hash:
    case EVENT_KIND_sig:
        return !is_zero(value, event_kind_bytes(field->kind));
    case EVENT_KIND_list:
        return ((const struct event_list *)value)->n > 0;
    }
    MUST_NOT_REACH("a field kind");
}

bool event_field_is_given(const struct event_field *field, const void *value)
{
    return is_given(field, value);
}

static enum reader_type type_on_wire(enum event_kind kind)
{
    switch (kind) {
    case EVENT_KIND_str:
        return READER_STR;
    case EVENT_KIND_u64:
        return READER_UINT;
    case EVENT_KIND_key:
    case EVENT_KIND_hash:
    case EVENT_KIND_sig:
    case EVENT_KIND_bytes:
        return READER_BIN;
    case EVENT_KIND_list:
    case EVENT_KIND_edits:
        return READER_ARRAY;
    }
    MUST_NOT_REACH("a field kind");
}

static enum payload_verdict read_fixed(struct reader *reader, size_t size, void *out)
{
    struct span bytes = reader_bin(reader, SIZE_MAX);

    if (bytes.size != size)
        return PAYLOAD_OUT_OF_RANGE;
    memcpy(out, bytes.data, bytes.size);
    return PAYLOAD_OK;
}

static enum payload_verdict read_list(struct reader *reader, struct event_list *out)
{
    uint32_t n = reader_array(reader, UINT32_MAX);

    if (n > EVENT_LIST_MAX)
        return PAYLOAD_OUT_OF_RANGE;
    for (uint32_t i = 0; i < n; i++) {
        if (reader_peek(reader) != READER_STR)
            return PAYLOAD_BAD_KIND;
        out->items[i] = reader_str(reader, SIZE_MAX);
    }
    out->n = n;
    return PAYLOAD_OK;
}

static struct span read_encoded(struct reader *reader)
{
    const uint8_t *start = reader->at;

    reader_skip(reader, EVENT_DEPTH_MAX);
    return span_of(start, reader->verdict == WIRE_OK ? (size_t)(reader->at - start) : 0);
}

const char *event_edits_flaw(enum event_type type, struct span payload)
{
    struct reader reader = reader_of(payload);

    for (uint32_t n = reader_map(&reader, UINT32_MAX); n > 0 && reader.verdict == WIRE_OK; n--) {
        const struct span name = reader_str(&reader, SIZE_MAX), value = read_encoded(&reader);
        if (span_eq(name, span_of("changes", strlen("changes"))))
            return flaw_of_edits(value, event_info(type)->fields[0].max);
    }
    return nullptr;
}

enum payload_verdict event_field_read(struct reader *reader, const struct event_field *field,
                                      void *out)
{
    enum payload_verdict verdict = PAYLOAD_OK;

    if (reader_peek(reader) != type_on_wire(field->kind))
        return PAYLOAD_BAD_KIND;

    switch (field->kind) {
    case EVENT_KIND_str:
        *(struct span *)out = reader_str(reader, SIZE_MAX);
        break;
    case EVENT_KIND_u64:
        *(uint64_t *)out = reader_u64(reader);
        break;
    case EVENT_KIND_key:
    case EVENT_KIND_hash:
    case EVENT_KIND_sig:
        verdict = read_fixed(reader, event_kind_bytes(field->kind), out);
        break;
    case EVENT_KIND_bytes:
        *(struct span *)out = reader_bin(reader, SIZE_MAX);
        break;
    case EVENT_KIND_list:
        verdict = read_list(reader, out);
        break;
    case EVENT_KIND_edits:
        *(struct span *)out = read_encoded(reader);
        break;
    }
    if (reader->verdict != WIRE_OK)
        return PAYLOAD_MALFORMED;
    return verdict == PAYLOAD_OK ? event_field_check(field, out) : verdict;
}

static struct span name_of(const struct event_field *field)
{
    return span_of(field->name, field->name_size);
}

/* n_fields when there is none. */
static uint32_t field_index(const struct event_info *info, struct span name)
{
    uint32_t i = 0;

    while (i < info->n_fields && !span_eq(name, name_of(&info->fields[i])))
        i++;
    return i;
}

/* Takes the field's name, if that comes next. */
QUICK bool take_name(struct reader *reader, const struct event_field *field)
{
    size_t size = field->name_size;

    if (size > QUICK_FIXSTR_MAX || quick_left(reader) <= size ||
        reader->at[0] != QUICK_FIXSTR + size ||
        !quick_eq(span_of(reader->at + 1, size), name_of(field)))
        return false;
    reader->at += 1 + size;
    return true;
}

/* False: the value is no good. */
QUICK bool take_value(struct reader *reader, const struct event_field *field, void *out)
{
    if (field->kind == EVENT_KIND_str) {
        const struct span text = *(struct span *)out = quick_read_str(reader, SIZE_MAX);
        return is_name(text, field->min, field->max);
    }
    if (field->kind == EVENT_KIND_u64) {
        const uint64_t number = *(uint64_t *)out = quick_read_u64(reader);
        return number >= field->min && number <= field->max;
    }
    struct reader copy = *reader; /* as in wire_quick.h */
    const enum payload_verdict verdict = event_field_read(&copy, field, out);
    *reader = copy;
    return verdict == PAYLOAD_OK;
}

/* A good payload with its fields in the table's order, as we write it. False: it is any other. */
static bool read_in_order(const struct event_info *info, struct span bytes, uint8_t *out)
{
    struct reader reader = quick_reader(bytes);

    if (bytes.size == 0 || (bytes.data[0] & ~QUICK_FIXMAP_MAX) != QUICK_FIXMAP)
        return false;
    uint32_t n_left = *reader.at++ & QUICK_FIXMAP_MAX;
    for (uint32_t i = 0; i < info->n_fields; i++) {
        const struct event_field *field = &info->fields[i];
        bool is_next = n_left > 0 && take_name(&reader, field);
        if (is_next ? !take_value(&reader, field, out + field->offset) : field->is_required)
            return false;
        n_left -= is_next;
    }
    return n_left == 0 && reader.verdict == WIRE_OK && reader.at == reader.end;
}

struct decoding {
    struct reader reader;
    const struct event_info *info;
    uint32_t seen; /* bit i: fields[i] was read */
};

static struct payload_fault read_field(struct decoding *decoding, uint8_t *out)
{
    const struct event_info *info = decoding->info;

    if (reader_peek(&decoding->reader) != READER_STR)
        return fault(PAYLOAD_MALFORMED, "");

    struct span name = reader_str(&decoding->reader, SIZE_MAX);
    if (decoding->reader.verdict != WIRE_OK)
        return fault(PAYLOAD_MALFORMED, "");

    uint32_t i = field_index(info, name);
    if (i == info->n_fields)
        return fault(PAYLOAD_UNKNOWN_FIELD, "");

    const struct event_field *field = &info->fields[i];
    if ((decoding->seen >> i & 1) != 0)
        return fault(PAYLOAD_DUPLICATE_FIELD, field->name);
    decoding->seen |= 1u << i;
    return fault(event_field_read(&decoding->reader, field, out + field->offset), field->name);
}

static struct payload_fault find_missing(const struct decoding *decoding)
{
    for (uint32_t i = 0; i < decoding->info->n_fields; i++) {
        const struct event_field *field = &decoding->info->fields[i];
        if (field->is_required && (decoding->seen >> i & 1) == 0)
            return fault(PAYLOAD_MISSING_FIELD, field->name);
    }
    return fault(PAYLOAD_OK, "");
}

static struct payload_fault read_in_any_order(const struct event_info *info, struct span bytes,
                                              uint8_t *out)
{
    struct decoding decoding = {reader_of(bytes), info, 0};

    if (reader_peek(&decoding.reader) != READER_MAP)
        return fault(PAYLOAD_MALFORMED, "");

    uint32_t n = reader_map(&decoding.reader, UINT32_MAX);
    for (uint32_t i = 0; i < n; i++) {
        struct payload_fault found = read_field(&decoding, out);
        if (found.verdict != PAYLOAD_OK)
            return found;
    }
    if (!reader_is_done(&decoding.reader))
        return fault(PAYLOAD_MALFORMED, "");
    return find_missing(&decoding);
}

struct payload_fault event_payload_decode(enum event_type type, struct span bytes,
                                          union event_payload *ret_payload)
{
    const struct event_info *info = event_info(type);
    struct payload_fault found = fault(PAYLOAD_OK, "");
    UNCLEARED union event_payload payload;

    MUST(info->fields != nullptr);
    memset(&payload, 0, info->payload_size);
    /* What the first way has set before it gives up, the second sets again. */
    if (!read_in_order(info, bytes, (uint8_t *)&payload))
        found = read_in_any_order(info, bytes, (uint8_t *)&payload);
    if (found.verdict == PAYLOAD_OK)
        memcpy(ret_payload, &payload, info->payload_size);
    return found;
}

static void write_list(struct writer *writer, const struct event_list *list)
{
    writer_array(writer, list->n);
    for (uint32_t i = 0; i < list->n; i++)
        writer_str(writer, list->items[i]);
}

QUICK void write_field(struct writer *writer, enum event_kind kind, const void *value)
{
    switch (kind) {
    case EVENT_KIND_str:
        quick_write_str(writer, *(const struct span *)value);
        return;
    case EVENT_KIND_u64:
        quick_write_u64(writer, *(const uint64_t *)value);
        return;
    case EVENT_KIND_key:
    case EVENT_KIND_hash:
    case EVENT_KIND_sig:
        quick_write_bin(writer, span_of(value, event_kind_bytes(kind)));
        return;
    case EVENT_KIND_bytes:
        quick_write_bin(writer, *(const struct span *)value);
        return;
    case EVENT_KIND_list:
    case EVENT_KIND_edits:
        break;
    }
    struct writer copy = *writer; /* as in wire_quick.h */
    if (kind == EVENT_KIND_list)
        write_list(&copy, value);
    else
        writer_raw(&copy, *(const struct span *)value);
    *writer = copy;
}

void event_field_write(struct writer *writer, enum event_kind kind, const void *value)
{
    write_field(writer, kind, value);
}

/* The map's head is one byte, which is filled in last. Returns the size; 0: it does not fit. */
static size_t write_payload(const struct event_info *info, const uint8_t *payload, uint8_t *out,
                            size_t capacity)
{
    struct writer writer = {out, capacity, 1, false};
    uint32_t n_given = 0;

    if (capacity == 0)
        return 0;
    for (uint32_t i = 0; i < info->n_fields; i++) {
        const struct event_field *field = &info->fields[i];
        const void *value = payload + field->offset;
        if (!is_given(field, value))
            continue;
        quick_write_str(&writer, name_of(field));
        write_field(&writer, field->kind, value);
        n_given++;
    }
    out[0] = (uint8_t)(QUICK_FIXMAP + n_given);
    return writer.overflow ? 0 : writer.size;
}

size_t event_payload_encode(enum event_type type, const union event_payload *payload, uint8_t *out,
                            size_t capacity)
{
    return write_payload(event_info(type), (const uint8_t *)payload, out, capacity);
}

size_t event_encode(const struct event_head *head, const union event_payload *payload, uint8_t *out,
                    size_t capacity)
{
    const struct event_info *info = event_info(head->type);
    const struct wire_event event = {
        .type = span_of(info->name, strlen(info->name)),
        .schema = head->schema,
        .canonicalizer = span_of(EVENT_CANONICALIZER, sizeof(EVENT_CANONICALIZER) - 1),
        .canonicalizer_version = EVENT_CANONICALIZER_VERSION,
        .hlc_wall_ms = head->hlc_wall_ms,
        .hlc_counter = head->hlc_counter,
    };
    /* The payload is the record's last field, and is written in place. */
    struct writer writer = {out, capacity, wire_encode(WIRE_event, &event, out, capacity), false};
    if (writer.size == 0)
        return 0;

    size_t size =
        event_payload_encode(head->type, payload, out + writer.size, capacity - writer.size);
    if (size == 0 || size > event_bytes_max(head->type))
        return 0;
    writer_fill_bin(&writer, size);
    return writer.overflow ? 0 : writer.size;
}
