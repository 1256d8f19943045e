/*
 * heap_trim - gives freed memory back to the kernel.
 *
 * libzmq frees what a connection had in its own time, a piece here and a piece there, in the arena
 * of its thread, which rarely shrinks by itself. So it takes several turns.
 */
#ifndef APM2_HEAP_TRIM_H
#define APM2_HEAP_TRIM_H

#include <stdint.h>

struct heap_trim {
    uint32_t n_left;
    uint64_t next_ms;
};

/* Much was freed, or soon will be. */
void heap_trim_begin(struct heap_trim *trim);
void heap_trim_turn(struct heap_trim *trim, uint64_t now_ms);

#endif
