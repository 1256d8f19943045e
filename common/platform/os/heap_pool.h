/*
 * heap_pool - a bounded pool for large buffers.
 *
 * A large buffer usually gets pages of its own, which go back to the kernel when it is freed. Each
 * large message then pays for hundreds of page faults. libzmq and libpq allocate most of these
 * buffers themselves, so the pool is malloc's own heap: while much data arrives, large buffers come
 * from there. The pool closes and its pages are returned when the traffic ends, or when the heap
 * holds more than HEAP_POOL_BYTES_MAX of free memory. A process has at most one.
 */
#ifndef APM2_HEAP_POOL_H
#define APM2_HEAP_POOL_H

#include "common/platform/os/heap_trim.h"
#include "common/pure/base/limits.h"

#define HEAP_POOL_BYTES_MAX (32u * MIB)
#define HEAP_POOL_CHECK_MS 100u
/* So much has to arrive between two checks. The pool then stays open for HEAP_POOL_OPEN_MS. */
#define HEAP_POOL_TRAFFIC_BYTES MIB
#define HEAP_POOL_OPEN_MS 2000u

/* All zero at first. */
struct heap_pool {
    bool is_open;
    uint64_t checked_ms, open_until_ms;
    uint64_t received_bytes; /* at the last check */
    struct heap_trim trim;
};

/* Sets malloc's thresholds for a closed pool. A server without a pool calls it too. */
void heap_pool_set_thresholds(void);
/* `received_bytes` counts from the start of the process. */
void heap_pool_turn(struct heap_pool *pool, uint64_t received_bytes, uint64_t now_ms);

#endif
