/* What a liar makes of the messages that the core decided to send. */
#include "tests/exchange/world.h"

#include "common/pure/base/must.h"

constexpr unsigned DRIP_MS = 2000;

static bool lies(const struct node *node, enum lie lie)
{
    return (node->lies & (1u << lie)) != 0;
}

static struct span with_a_wrong_byte(struct world *world, struct span of, uint8_t *out)
{
    memcpy(out, of.data, of.size);
    out[rng_below(&world->rng, (uint32_t)of.size)] ^= (uint8_t)(1 + rng_below(&world->rng, 255));
    return span_of(out, of.size);
}

static void change_frontier(struct world *world, const struct node *node,
                            struct wire_frontier *frontier)
{
    static uint8_t heads[FRONTIER_HEADS_MAX][FEED_HEAD_BYTES_MAX];
    static struct span items[FRONTIER_HEADS_MAX];

    if (lies(node, LIE_HEADS) && frontier->heads.n > 0) {
        for (uint32_t i = 0; i < frontier->heads.n; i++)
            items[i] = with_a_wrong_byte(world, frontier->heads.items[i], heads[i]);
        frontier->heads.items = items;
    }
    if (frontier->request == 0)
        return;
    if (lies(node, LIE_PAGES) && frontier->is_equal == 0)
        frontier->next = (struct hash){{0, 1}};
    if (lies(node, LIE_EQUAL))
        *frontier = (struct wire_frontier){.request = frontier->request, .is_equal = 1};
}

/* False: it is not sent. */
static bool change_chunk(struct world *world, const struct node *node, struct wire_chunk *chunk,
                         uint64_t *delay_ms)
{
    static uint8_t records[2u * CHUNK_BYTES_MAX];

    if (lies(node, LIE_SILENT) || (lies(node, LIE_WITHHOLDS) && chunk->records.size > 0))
        return false;
    if (lies(node, LIE_DRIPS))
        *delay_ms = DRIP_MS;
    if (lies(node, LIE_UNREADABLE))
        *chunk = (struct wire_chunk){.request = chunk->request, .is_last = CHUNK_UNREADABLE};
    if (lies(node, LIE_RECORDS) && chunk->records.size > 0)
        chunk->records = with_a_wrong_byte(world, chunk->records, records);
    return true;
}

size_t liar_frame(struct world *world, const struct node *node, struct wire_message *message,
                  uint8_t *out, uint64_t *delay_ms)
{
    if (message->id == WIRE_digest && lies(node, LIE_DIFFERENT))
        message->digest.digest.b[0] = (uint8_t)rng_below(&world->rng, 256);
    if (message->id == WIRE_frontier)
        change_frontier(world, node, &message->frontier);
    if (message->id == WIRE_chunk && !change_chunk(world, node, &message->chunk, delay_ms))
        return 0;
    size_t size = wire_encode(message->id, &message->digest, out, MIB);
    MUST(size > 0);
    return size;
}

#define LIE_TEXT(name, text) [LIE_##name] = text,
const char *lie_text(enum lie lie)
{
    static const char *const texts[LIES_N] = {LIES(LIE_TEXT)};

    return texts[lie];
}
#undef LIE_TEXT
