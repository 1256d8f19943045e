#include <inttypes.h>

#include "common/pure/wire/wire.h"
#include "tests/sim/world/map.h"
#include "tests/support/fake_sig.h"
#include "tests/whole/checkers/traffic.h"
#include "tests/whole/run/run.h"

/* Smaller items cost a line little, and would fill the map. */
constexpr size_t ITEM_BYTES_MIN = 512;
/* What was under way when the faults ended may be requested once more. */
constexpr uint64_t SPARE_BYTES = MIB;

static struct received {
    uint64_t sent_bytes, needed_bytes;
    struct map items;
} received[HOSTS_MAX];

static void note_item(struct received *node, struct span item)
{
    bool is_new = false;

    if (node->items.generation == 0)
        map_clear(&node->items);
    if (item.size < ITEM_BYTES_MIN || node->items.n == MAP_SLOTS / 2)
        return;
    (void)map_put(&node->items, fake_digest(0, item), 0, &is_new);
    node->sent_bytes += item.size;
    node->needed_bytes += is_new * item.size;
}

static void note_bundles(struct received *node, const struct blobs *bundles)
{
    struct span bundle;

    for (size_t cursor = 0; blobs_next(bundles, &cursor, &bundle);)
        note_item(node, bundle);
}

static void note_range(struct received *node, const struct wire_range *range)
{
    struct wire_sync_block block;
    struct span bytes;

    for (size_t cursor = 0; blobs_next(&range->blocks, &cursor, &bytes);)
        if (wire_decode_as(WIRE_sync_block, bytes, &block) == WIRE_OK)
            note_bundles(node, &block.bundles);
}

void traffic_note(const struct host *to, struct span frame)
{
    struct received *node = &received[to->index];
    struct wire_message message;

    if (run.phase != PHASE_HEALING || frame.size < ITEM_BYTES_MIN ||
        wire_decode(frame, &message) != WIRE_OK)
        return;
    if (message.id == WIRE_bundles)
        note_bundles(node, &message.bundles.bundles);
    else if (message.id == WIRE_range)
        note_range(node, &message.range);
    else if (message.id == WIRE_piece)
        note_item(node, message.piece.bytes);
    else if (message.id == WIRE_history)
        note_item(node, message.history.bytes);
    else if (message.id == WIRE_chunk)
        note_item(node, message.chunk.records);
    else if (message.id == WIRE_entries)
        note_item(node, message.entries.rows);
}

/* A liar may send what it likes, and make a node ask twice. */
void check_traffic(void)
{
    const bool has_liars = run.has_liars && run.has_lasting_faults;

    for (const struct site *site = run.sites; site < run.sites + run.n_sites; site++) {
        const struct received *node = &received[site->host->index];
        trace("%s was sent %" PRIu64 " bytes of data since the faults, and needed %" PRIu64,
              site->host->name, node->sent_bytes, node->needed_bytes);
        situation("a node catches up on 2 MiB", node->needed_bytes >= UINT64_C(2) * MIB);
        if (!has_liars && node->sent_bytes > node->needed_bytes * 3 / 2 + SPARE_BYTES)
            violation("sent once", "%s was sent %" PRIu64 " bytes, and needed only %" PRIu64,
                      site->host->name, node->sent_bytes, node->needed_bytes);
    }
}
