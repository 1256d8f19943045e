/*
 * arena - one piece of memory, divided once.
 *
 * Without memory (base nullptr) it only counts. The same function that lays out the parts also
 * says how much they need, so the two cannot differ.
 */
#ifndef APM2_AUTHORITY_ARENA_H
#define APM2_AUTHORITY_ARENA_H

#include <stddef.h>
#include <stdint.h>

#define ARENA_ALIGN 64u

/* For an arena whose tables are only address space at first. Neither call returns if it fails,
 * because a block cannot be left half executed. */
struct arena_host {
    void (*extend)(void *bytes, size_t size); /* they are about to be used, and have to be zero */
    void (*exhaust)(void);                    /* a table needs more slots than were reserved */
};

struct arena {
    uint8_t *base;
    size_t used;
    const struct arena_host *host; /* nullptr: all of it is usable */
};

/* n pieces of `size` bytes, aligned; nullptr when counting. */
static inline void *arena_take(struct arena *arena, size_t n, size_t size)
{
    size_t at = (arena->used + ARENA_ALIGN - 1) / ARENA_ALIGN * ARENA_ALIGN;

    arena->used = at + n * size;
    return arena->base == nullptr ? nullptr : arena->base + at;
}

#endif
