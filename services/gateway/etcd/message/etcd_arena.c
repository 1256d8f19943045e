#include "services/gateway/etcd/message/etcd_arena.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

struct etcd_block {
    struct etcd_block *next;
    max_align_t bytes[];
};

void etcd_arena_release(struct etcd_arena *arena)
{
    while (arena->blocks != nullptr) {
        struct etcd_block *block = arena->blocks;
        arena->blocks = block->next;
        free(block);
    }
    arena->n_bytes = 0;
    (void)etcd_error_set(&arena->error, ETCD_OK);
}

void *etcd_arena_new(struct etcd_arena *arena, size_t n, size_t size)
{
    MUST(size == 0 || n <= SIZE_MAX / 2 / size);
    struct etcd_block *block = mem_resize(nullptr, sizeof(*block) + n * size);

    block->next = arena->blocks;
    arena->blocks = block;
    arena->n_bytes += sizeof(*block) + n * size;
    return memset(block->bytes, 0, n * size);
}

void *etcd_arena_copy(struct etcd_arena *arena, const void *bytes, size_t size)
{
    void *copy = etcd_arena_new(arena, size, 1);

    return size > 0 ? memcpy(copy, bytes, size) : copy;
}

char *etcd_arena_text(struct etcd_arena *arena, const char *text)
{
    return etcd_arena_copy(arena, text, strlen(text) + 1);
}

void etcd_arena_fail(struct etcd_arena *arena, enum etcd_error_kind kind)
{
    if (etcd_arena_is_good(arena))
        (void)etcd_error_set(&arena->error, kind);
}
