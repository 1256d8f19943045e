#include "services/consensus/store/lot.h"

#include <endian.h>

#include "common/pure/base/must.h"

void lot_init(struct lot *lot)
{
    buf_init(&lot->record, RECORD_BYTES_MAX);
    buf_init(&lot->bytes, LOT_BYTES_FULL + STORE_WRITE_BYTES_MAX);
}

void lot_release(struct lot *lot)
{
    buf_release(&lot->record);
    buf_release(&lot->bytes);
}

void lot_clear(struct lot *lot)
{
    lot->newest = 0;
    lot->n_blocks = 0;
    buf_clear(&lot->record);
    buf_clear(&lot->bytes);
}

bool lot_is_full(const struct lot *lot)
{
    return lot->n_blocks > RANGE_BLOCKS_MAX || lot->bytes.size > LOT_BYTES_FULL;
}

/* ---- from a write ---- */

/* Bundles are stored as the encoded bins of a message's list of them. */
static void keep_bundles(struct buf *bytes, const struct blobs *bundles)
{
    if (bundles->items == nullptr) {
        MUST(buf_append_span(bytes, bundles->raw));
        return;
    }
    for (uint32_t i = 0; i < bundles->n; i++) {
        size_t most = bundles->items[i].size + 5; /* a bin 32 header */
        uint8_t *room = buf_reserve(bytes, most);
        MUST(room != nullptr);
        struct writer writer = writer_of(room, most);
        writer_bin(&writer, bundles->items[i]);
        buf_grow(bytes, writer.size);
    }
}

static void add_block(struct lot *lot, const struct store_block *block)
{
    MUST(lot->n_blocks < N_ELEMENTS(lot->blocks));
    struct kept_block *kept = &lot->blocks[lot->n_blocks++];
    *kept = (struct kept_block){
        .id = block->id,
        .rank = block->rank,
        .height = block->height,
        .parent = block->parent,
        .n_bundles = block->bundles.n,
        .proposal_at = lot->bytes.size,
    };
    MUST(buf_append_span(&lot->bytes, block->proposal));
    kept->bundles_at = lot->bytes.size;
    keep_bundles(&lot->bytes, &block->bundles);
    kept->end = lot->bytes.size;
}

static void set_record(struct lot *lot, uint64_t counter, const struct hash *instance,
                       struct span record)
{
    if (record.size == 0)
        return;
    lot->counter = counter;
    lot->instance = *instance;
    buf_clear(&lot->record);
    MUST(buf_append_span(&lot->record, record));
}

void lot_add(struct lot *lot, uint64_t number, const struct store_write *write)
{
    lot->newest = number;
    set_record(lot, write->counter, &write->instance, write->record);
    for (uint32_t i = 0; i < write->n_blocks; i++)
        add_block(lot, &write->blocks[i]);
}

struct span lot_proposal(const struct lot *lot, const struct hash *id)
{
    for (uint32_t i = 0; i < lot->n_blocks; i++) {
        const struct kept_block *kept = &lot->blocks[i];
        if (hash_eq(&kept->id, id))
            return span_of(lot->bytes.data + kept->proposal_at,
                           kept->bundles_at - kept->proposal_at);
    }
    return span_of(nullptr, 0);
}

/* ---- as an entry of the journal: the head's size, the head, the blocks' bytes ---- */

constexpr unsigned BLOCK_HEAD_MAX = 160;
#define HEAD_BYTES_MAX (RECORD_BYTES_MAX + RANGE_BLOCKS_MAX * (BLOCK_HEAD_MAX + 2u) + 128u)

static struct span encode_block(const struct kept_block *kept, uint8_t out[BLOCK_HEAD_MAX])
{
    const struct wire_journal_block block = {
        .id = kept->id,
        .rank = kept->rank,
        .height = kept->height,
        .parent = kept->parent,
        .n_bundles = kept->n_bundles,
        .proposal_size = kept->bundles_at - kept->proposal_at,
        .bundles_size = kept->end - kept->bundles_at,
    };
    size_t size = wire_encode(WIRE_journal_block, &block, out, BLOCK_HEAD_MAX);

    MUST(size > 0);
    return span_of(out, size);
}

bool lot_to_journal(const struct lot *lot, uint32_t n_blocks, bool has_record,
                    struct journal *journal)
{
    UNCLEARED uint8_t block_heads[RANGE_BLOCKS_MAX][BLOCK_HEAD_MAX];
    UNCLEARED struct span blocks[RANGE_BLOCKS_MAX];
    UNCLEARED uint8_t head[sizeof(uint64_t) + HEAD_BYTES_MAX];
    const struct kept_block *first = lot->blocks + lot->n_blocks - n_blocks;

    MUST(n_blocks <= RANGE_BLOCKS_MAX);
    for (uint32_t i = 0; i < n_blocks; i++)
        blocks[i] = encode_block(&first[i], block_heads[i]);
    const struct wire_journal_write write = {
        .counter = lot->counter,
        .instance = lot->instance,
        .record = has_record ? buf_span(&lot->record) : span_of(nullptr, 0),
        .blocks = {.n = n_blocks, .items = blocks},
    };
    size_t size = wire_encode(WIRE_journal_write, &write, head + sizeof(uint64_t), HEAD_BYTES_MAX);
    MUST(size > 0);
    uint64_t head_size = htobe64(size);
    memcpy(head, &head_size, sizeof(head_size));
    size_t from = n_blocks > 0 ? first->proposal_at : lot->bytes.size;
    const struct span parts[] = {
        span_of(head, sizeof(head_size) + size),
        span_of(lot->bytes.data + from, lot->bytes.size - from),
    };
    return journal_write(journal, lot->newest, parts, N_ELEMENTS(parts));
}

/* Takes the block's bytes off the front of *bytes. */
static bool read_block(struct span head, struct span *bytes, struct store_block *ret_block)
{
    struct wire_journal_block block;

    if (wire_decode_as(WIRE_journal_block, head, &block) != WIRE_OK ||
        block.proposal_size > bytes->size || block.bundles_size > bytes->size - block.proposal_size)
        return false;
    struct span bundles = span_of(bytes->data + block.proposal_size, block.bundles_size);
    *ret_block = (struct store_block){
        .id = block.id,
        .rank = block.rank,
        .height = block.height,
        .parent = block.parent,
        .proposal = span_of(bytes->data, block.proposal_size),
        .bundles = blobs_stored(bundles, block.n_bundles),
    };
    size_t used = block.proposal_size + block.bundles_size;
    *bytes = span_of(bytes->data + used, bytes->size - used);
    return true;
}

bool lot_add_entry(struct lot *lot, uint64_t number, struct span entry)
{
    struct wire_journal_write write;
    uint64_t head_size = 0;

    if (entry.size >= sizeof(head_size))
        memcpy(&head_size, entry.data, sizeof(head_size));
    head_size = be64toh(head_size);
    struct span rest = span_of(entry.data + sizeof(head_size), entry.size - sizeof(head_size));
    if (entry.size < sizeof(head_size) || head_size > rest.size ||
        wire_decode_as(WIRE_journal_write, span_of(rest.data, head_size), &write) != WIRE_OK)
        return false;
    struct span bytes = span_of(rest.data + head_size, rest.size - head_size);
    struct store_block block;
    struct span head;
    size_t cursor = 0;

    lot->newest = number;
    set_record(lot, write.counter, &write.instance, write.record);
    while (blobs_next(&write.blocks, &cursor, &head)) {
        if (!read_block(head, &bytes, &block))
            return false;
        add_block(lot, &block);
    }
    return true;
}
