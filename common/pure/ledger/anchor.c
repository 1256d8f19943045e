#include "common/pure/ledger/anchor.h"

#include "common/pure/base/must.h"
#include "common/pure/wire/wire.h"

constexpr unsigned EDGE_LEVELS = 64;
constexpr unsigned HEAD_FIELDS = 6;

struct hash anchor_state_root(const struct anchor *anchor)
{
    const struct hash ledgers = ledger_root(&anchor->ledger);

    return state_root_of(&anchor->authority_root, &ledgers);
}

uint64_t anchor_first_seq(const struct anchor *anchor, struct span space)
{
    const struct ledger_head *head =
        anchor->height > 0 ? ledger_find(&anchor->ledger, space) : nullptr;

    return head != nullptr ? head->n_records : 0;
}

static void write_hash(struct writer *writer, const struct hash *hash)
{
    writer_bin(writer, span_of(hash->b, sizeof(hash->b)));
}

static void write_head(struct writer *writer, const struct ledger_head *head)
{
    struct hash edge[EDGE_LEVELS];
    size_t n = 0;

    for (uint32_t level = 0; level < EDGE_LEVELS; level++)
        if ((head->tree.n >> level & 1) != 0)
            edge[n++] = head->tree.edge[level];
    writer_array(writer, HEAD_FIELDS);
    writer_str(writer, span_of(head->space, strlen(head->space)));
    writer_u64(writer, head->made_at);
    writer_u64(writer, head->n_records);
    write_hash(writer, &head->chain);
    writer_u64(writer, head->tree.n);
    writer_bin(writer, span_of(edge, n * sizeof(edge[0])));
}

size_t anchor_encode(const struct anchor *anchor, uint8_t *out)
{
    struct writer writer = writer_of(out, ANCHOR_BYTES_MAX);

    writer_u64(&writer, anchor->height);
    write_hash(&writer, &anchor->block);
    write_hash(&writer, &anchor->authority_root);
    writer_u64(&writer, anchor->time_ms);
    writer_array(&writer, anchor->ledger.n);
    for (uint32_t i = 0; i < anchor->ledger.n; i++)
        write_head(&writer, &anchor->ledger.heads[i]);
    MUST(!writer.overflow);
    return writer.size;
}

static bool read_hash(struct reader *reader, struct hash *ret_hash)
{
    const struct span bytes = reader_bin(reader, sizeof(*ret_hash));

    if (bytes.size != sizeof(*ret_hash))
        return false;
    memcpy(ret_hash->b, bytes.data, bytes.size);
    return true;
}

/* Every leaf has a record, and the numbers of records have to fit a bigint. */
static bool read_tree(struct reader *reader, struct ledger_head *head)
{
    head->tree.n = reader_u64(reader);
    const struct span edge = reader_bin(reader, sizeof(head->tree.edge));
    size_t at = 0;

    if (head->n_records > INT64_MAX || head->tree.n > head->n_records ||
        edge.size != (size_t)__builtin_popcountll(head->tree.n) * sizeof(struct hash))
        return false;
    for (uint32_t level = 0; level < EDGE_LEVELS; level++) {
        if ((head->tree.n >> level & 1) == 0)
            continue;
        memcpy(head->tree.edge[level].b, edge.data + at, sizeof(struct hash));
        at += sizeof(struct hash);
    }
    return true;
}

/* Names ascend, so each head becomes the last one. */
static bool read_head(struct reader *reader, struct anchor *anchor)
{
    const uint32_t place = anchor->ledger.n;

    if (reader_array(reader, HEAD_FIELDS) != HEAD_FIELDS)
        return false;
    struct ledger_head *head = ledger_head_of(&anchor->ledger, reader_str(reader, ID_BYTES_MAX));
    if (head != &anchor->ledger.heads[place])
        return false;
    head->made_at = reader_u64(reader);
    head->n_records = reader_u64(reader);
    return head->made_at <= anchor->height && read_hash(reader, &head->chain) &&
           read_tree(reader, head);
}

bool anchor_decode(struct span bytes, struct anchor *ret_anchor)
{
    struct reader reader = reader_of(bytes);

    ledger_init(&ret_anchor->ledger);
    ret_anchor->height = reader_u64(&reader);
    if (ret_anchor->height == 0 || ret_anchor->height >= INT64_MAX ||
        !read_hash(&reader, &ret_anchor->block) || !read_hash(&reader, &ret_anchor->authority_root))
        return false;
    ret_anchor->time_ms = reader_u64(&reader);
    uint32_t n = reader_array(&reader, NAMESPACES_MAX);
    for (uint32_t i = 0; i < n; i++)
        if (!read_head(&reader, ret_anchor))
            return false;
    return n > 0 && reader_is_done(&reader);
}
