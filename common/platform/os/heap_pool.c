#include "common/platform/os/heap_pool.h"

#include <malloc.h>

/* Larger messages get pages of their own: libzmq's threads keep what a flood took from theirs. */
constexpr int MAPPED_BYTES_MIN = 256 * 1024;
/* While the pool is open. A message with the largest bundle is smaller. */
constexpr int POOLED_BYTES_MAX = 2 * 1024 * 1024;
/* Setting these also stops glibc from adapting its other thresholds. With their defaults, it would
 * return the memory of each block's bundles to the kernel, and fault it in again for the next. */
constexpr int HEAP_SPARE_BYTES = 2 * 1024 * 1024;
constexpr int HEAP_FREE_BYTES_MAX = 6 * 1024 * 1024;

void heap_pool_set_thresholds(void)
{
    (void)mallopt(M_MMAP_THRESHOLD, MAPPED_BYTES_MIN);
    (void)mallopt(M_TOP_PAD, HEAP_SPARE_BYTES);
    (void)mallopt(M_TRIM_THRESHOLD, HEAP_FREE_BYTES_MAX);
}

void heap_pool_turn(struct heap_pool *pool, uint64_t received_bytes, uint64_t now_ms)
{
    if (now_ms < pool->checked_ms + HEAP_POOL_CHECK_MS)
        return;
    if (received_bytes - pool->received_bytes >= HEAP_POOL_TRAFFIC_BYTES)
        pool->open_until_ms = now_ms + HEAP_POOL_OPEN_MS;
    pool->checked_ms = now_ms;
    pool->received_bytes = received_bytes;

    const bool is_busy = now_ms < pool->open_until_ms;
    const bool is_open = is_busy && mallinfo2().fordblks <= HEAP_POOL_BYTES_MAX;
    if (is_open != pool->is_open)
        (void)mallopt(M_MMAP_THRESHOLD, is_open ? POOLED_BYTES_MAX : MAPPED_BYTES_MIN);
    pool->is_open = is_open;
    if (is_busy)
        heap_trim_begin(&pool->trim);
    if (!is_open)
        heap_trim_turn(&pool->trim, now_ms);
}
