#include "services/consensus/status/trace.h"

#include <stddef.h>

/* The newest first: nearly every question is about one of them. */
static struct traced_block *find(struct trace *trace, const struct hash *id)
{
    for (uint32_t i = 1; i <= TRACE_BLOCKS; i++) {
        struct traced_block *block = &trace->blocks[(trace->next - i) % TRACE_BLOCKS];
        if (hash_eq(&block->id, id))
            return block;
        if (hash_is_zero(&block->id))
            return nullptr;
    }
    return nullptr;
}

static void note(struct traced_block *block, enum trace_stage stage, uint64_t now_us)
{
    if (block->at_us[stage] == 0)
        block->at_us[stage] = now_us;
}

void trace_note(struct trace *trace, const struct hash *id, enum trace_stage stage, uint64_t now_us)
{
    struct traced_block *block = find(trace, id);

    if (block == nullptr) {
        block = &trace->blocks[trace->next++ % TRACE_BLOCKS];
        *block = (struct traced_block){.id = *id};
    }
    note(block, stage, now_us);
}

void trace_committed(struct trace *trace, const struct hash *id, uint64_t height, uint64_t now_us)
{
    trace_note(trace, id, TRACE_committed, now_us);
    find(trace, id)->height = height;
}

void trace_executed(struct trace *trace, uint64_t height, uint64_t now_us)
{
    for (uint32_t i = 0; i < TRACE_BLOCKS; i++)
        if (trace->blocks[i].height == height)
            note(&trace->blocks[i], TRACE_executed, now_us);
}

const struct traced_block *trace_find(const struct trace *trace, uint64_t height)
{
    const struct traced_block *newest = nullptr;

    for (uint32_t i = 0; i < TRACE_BLOCKS; i++) {
        const struct traced_block *block = &trace->blocks[i];
        if (height != 0 && block->height == height)
            return block;
        if (height == 0 && block->at_us[TRACE_executed] != 0 &&
            (newest == nullptr || block->height > newest->height))
            newest = block;
    }
    return newest;
}
