#include "common/pure/object/object_fact.h"

#include "common/pure/base/must.h"

/* Which parts follow the counters. */
enum { HAS_VALUE = 1, HAS_LEASE = 2, HAS_TYPE = 4, HAS_ALL = 7 };

static bool is_typed(const struct object_typed *typed)
{
    return typed->type.size > 0 || typed->state.size > 0;
}

void object_fact_write(const struct object_fact *fact, struct writer *writer)
{
    const struct object_typed *typed = &fact->typed;

    writer_bin(writer, fact->name);
    writer_u64(writer, fact->revision);
    writer_u64(writer, fact->created);
    writer_u64(writer, fact->n_changes);
    writer_u64(writer, (fact->omits_value ? 0u : HAS_VALUE) |
                           (fact->lease.size > 0 ? HAS_LEASE : 0u) |
                           (is_typed(typed) ? HAS_TYPE : 0u));
    if (!fact->omits_value)
        writer_bin(writer, fact->value);
    if (fact->lease.size > 0) {
        writer_bin(writer, fact->lease);
        writer_bin(writer, hash_span(&fact->lease_id));
    }
    if (!is_typed(typed))
        return;
    writer_bin(writer, typed->type);
    writer_bin(writer, typed->state);
    writer_bin(writer, span_of(typed->creator.b, sizeof(typed->creator.b)));
    writer_u64(writer, typed->lapses_ms);
    writer_u64(writer, typed->request_revision);
    writer_u64(writer, typed->yes);
    writer_u64(writer, typed->no);
    writer_u64(writer, typed->votes_version);
}

static bool read_32(struct reader *reader, uint8_t ret_bytes[32])
{
    const struct span bytes = reader_bin(reader, 32);

    if (bytes.size == 32)
        memcpy(ret_bytes, bytes.data, bytes.size);
    return bytes.size == 32;
}

/* Readers print these texts, so they have to be printable. */
static bool read_word(struct reader *reader, size_t max, struct span *ret_word)
{
    *ret_word = reader_bin(reader, max);
    return ret_word->size == 0 || object_name_is_valid(*ret_word, max);
}

static bool read_typed(struct reader *reader, struct object_typed *typed)
{
    if (!read_word(reader, ID_BYTES_MAX, &typed->type) ||
        !read_word(reader, ID_BYTES_MAX, &typed->state) || !read_32(reader, typed->creator.b))
        return false;
    typed->lapses_ms = reader_u64(reader);
    typed->request_revision = reader_u64(reader);
    typed->yes = reader_u64(reader);
    typed->no = reader_u64(reader);
    typed->votes_version = reader_u64(reader);
    return is_typed(typed);
}

bool object_fact_read(struct reader *reader, struct object_fact *ret_fact)
{
    struct object_fact *fact = ret_fact;

    *fact = (struct object_fact){.revision = 0};
    if (!read_word(reader, OBJECT_NAME_MAX, &fact->name) || fact->name.size == 0)
        return false;
    fact->revision = reader_u64(reader);
    fact->created = reader_u64(reader);
    fact->n_changes = reader_u64(reader);
    uint64_t parts = reader_u64(reader);
    fact->omits_value = (parts & HAS_VALUE) == 0;
    if (!fact->omits_value)
        fact->value = reader_bin(reader, OBJECT_VALUE_MAX);
    if ((parts & HAS_LEASE) != 0 && (!read_word(reader, EVENT_RESOURCE_MAX, &fact->lease) ||
                                     fact->lease.size == 0 || !read_32(reader, fact->lease_id.b)))
        return false;
    if ((parts & HAS_TYPE) != 0 && !read_typed(reader, &fact->typed))
        return false;
    return parts <= HAS_ALL && reader->verdict == WIRE_OK;
}

void object_change_write(const struct object_change *change, struct writer *writer)
{
    writer_u64(writer, change->kind);
    object_fact_write(&change->fact, writer);
}

bool object_change_read(struct reader *reader, struct object_change *ret_change)
{
    uint64_t kind = reader_u64(reader);

    if (kind < OBJECT_WAS_PUT || kind > OBJECT_HAS_EXPIRED)
        return false;
    ret_change->kind = (enum object_change_kind)kind;
    return object_fact_read(reader, &ret_change->fact);
}

struct span object_prefix_end(struct span prefix, uint8_t buffer[OBJECT_NAME_MAX])
{
    size_t size = prefix.size;

    MUST(size <= OBJECT_NAME_MAX);
    while (size > 0 && prefix.data[size - 1] >= '~')
        size--;
    if (size > 0) {
        memcpy(buffer, prefix.data, size);
        buffer[size - 1]++;
    }
    return span_of(buffer, size);
}
