#include "services/consensus/streams/shelf.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/governance/rules.h"

struct shelf_segment {
    char space[ID_BYTES_MAX + 1];
    struct stream_segment segment;
    struct stream_entry *entries; /* nullptr: not decoded yet */
};

struct shelf_block {
    struct ledger_block block;
    struct bundle_view *views;
    struct body **bodies;
    uint8_t *outcomes;
    size_t outcomes_size;
    size_t bytes; /* with the entries, decoded or not */
    uint64_t put_ms;
    uint32_t n_segments;
    struct shelf_segment segments[];
};

static struct shelf_block *block_at(const struct shelf *shelf, uint32_t i)
{
    return shelf->blocks[(shelf->first + i) % SHELF_BLOCKS_MAX];
}

static void drop_oldest(struct shelf *shelf)
{
    struct shelf_block *block = block_at(shelf, 0);

    shelf->first = (shelf->first + 1) % SHELF_BLOCKS_MAX;
    shelf->n--;
    shelf->bytes -= block->bytes;
    for (uint32_t i = 0; i < block->block.n_bundles; i++)
        body_unref(&block->bodies[i]);
    for (uint32_t i = 0; i < block->n_segments; i++)
        free(block->segments[i].entries);
    free((void *)block->bodies);
    free(block->views);
    free(block->outcomes);
    free(block);
}

/* The outcomes are only counted. */
static void keep_bytes(struct shelf_block *block, const struct shelf_delivery *delivery)
{
    uint32_t n = delivery->block.n_bundles;

    block->views = mem_new(n + 1, sizeof(*block->views));
    block->bodies = mem_new(n + 1, sizeof(struct body *));
    block->block = (struct ledger_block){delivery->block.height, block->views, n};
    for (uint32_t i = 0; i < n; i++) {
        block->views[i] = delivery->block.bundles[i];
        block->bodies[i] = body_ref(delivery->bodies[i]);
        block->bytes += sizeof(*block->views) + block->bodies[i]->size;
    }
    block->outcomes_size = delivery->outcomes.size;
    block->bytes += block->outcomes_size;
}

static void keep_ranges(struct shelf_block *block, const struct shelf_delivery *delivery)
{
    block->n_segments = delivery->n_ranges;
    for (uint32_t i = 0; i < delivery->n_ranges; i++) {
        const struct shelf_range *range = &delivery->ranges[i];
        struct shelf_segment *kept = &block->segments[i];
        (void)snprintf(kept->space, sizeof(kept->space), "%s", range->space);
        kept->segment = (struct stream_segment){.epoch = delivery->epoch,
                                                .height = delivery->block.height,
                                                .time_ms = delivery->time_ms,
                                                .block = delivery->id,
                                                .rules = delivery->rules,
                                                .first_seq = range->first_seq,
                                                .n = range->n};
        block->bytes += sizeof(*kept) + range->n * sizeof(struct stream_entry);
    }
}

/* Returns memory for the block's outcomes. That of a dropped block is used again, because fresh
 * pages cost far more than the copy. */
static uint8_t *make_room(struct shelf *shelf, const struct shelf_block *block)
{
    uint8_t *memory = nullptr;

    while (shelf->n == SHELF_BLOCKS_MAX ||
           (shelf->n > 0 && shelf->bytes + block->bytes > SHELF_BYTES_MAX)) {
        if (memory == nullptr) {
            memory = block_at(shelf, 0)->outcomes;
            block_at(shelf, 0)->outcomes = nullptr;
        }
        drop_oldest(shelf);
    }
    return mem_resize(memory, block->outcomes_size);
}

void shelf_put(struct shelf *shelf, const struct shelf_delivery *delivery, uint64_t now_ms)
{
    if (delivery->n_ranges == 0)
        return;
    struct shelf_block *block =
        mem_new(1, sizeof(*block) + delivery->n_ranges * sizeof(block->segments[0]));

    block->put_ms = now_ms;
    keep_bytes(block, delivery);
    keep_ranges(block, delivery);
    block->outcomes = make_room(shelf, block);
    memcpy(block->outcomes, delivery->outcomes.data, block->outcomes_size);
    shelf->blocks[(shelf->first + shelf->n++) % SHELF_BLOCKS_MAX] = block;
    shelf->bytes += block->bytes;
}

void shelf_trim(struct shelf *shelf, uint64_t height, uint64_t before_ms)
{
    while (shelf->n > 0 && block_at(shelf, 0)->block.height <= height &&
           block_at(shelf, 0)->put_ms < before_ms)
        drop_oldest(shelf);
}

void shelf_clear(struct shelf *shelf)
{
    shelf_trim(shelf, UINT64_MAX, UINT64_MAX);
}

static struct shelf_segment *segment_of(struct shelf_block *block, const char *space)
{
    for (uint32_t i = 0; i < block->n_segments; i++)
        if (strcmp(block->segments[i].space, space) == 0)
            return &block->segments[i];
    return nullptr;
}

static void decode(const struct shelf_block *block, struct shelf_segment *kept,
                   const struct ledger *ledger)
{
    uint32_t n = kept->segment.n;
    struct records records;

    kept->segment.entries = kept->entries = mem_new(n, sizeof(*kept->entries));
    MUST(records_begin(&records, ledger, &block->block,
                       span_of(block->outcomes, block->outcomes_size)) == RECORDS_OK);
    MUST(stream_entries_read(&records, span_of(kept->space, strlen(kept->space)), kept->entries,
                             n) == n);
}

/* A binary search, in which a block without the namespace counts as the next one that has it. */
const struct stream_segment *shelf_find(struct shelf *shelf, const struct ledger *ledger,
                                        const char *space, uint64_t seq)
{
    uint32_t low = 0, high = shelf->n;

    while (low < high) {
        uint32_t middle = (low + high) / 2, at = middle;
        struct shelf_segment *kept = nullptr;
        while (at < high && (kept = segment_of(block_at(shelf, at), space)) == nullptr)
            at++;
        if (kept == nullptr || seq < kept->segment.first_seq) {
            high = middle;
        } else if (seq - kept->segment.first_seq >= kept->segment.n) {
            low = at + 1;
        } else {
            if (kept->entries == nullptr)
                decode(block_at(shelf, at), kept, ledger);
            return &kept->segment;
        }
    }
    return nullptr;
}
