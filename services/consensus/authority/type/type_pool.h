/*
 * type_pool - the memory of types, their versions and their compiled definitions.
 *
 * Pure; private to the authority. Where something stands is no part of the state. Types and
 * versions never move, and their memory is used again only for another of the same kind.
 * Definitions differ in size, so they are moved together to close the gaps that dropped ones leave.
 * Each new definition pays for a part of that work.
 */
#ifndef APM2_AUTHORITY_TYPE_POOL_H
#define APM2_AUTHORITY_TYPE_POOL_H

#include "common/pure/schema/definition.h"
#include "services/consensus/authority/state/state.h"

/* Address space that becomes usable as it fills. */
struct pool_region {
    uint8_t *bytes;
    size_t n_used, n_usable, n_reserved;
    const struct arena_host *host;
};

struct type_pool {
    struct pool_region entries, definitions;
    void *free_types, *free_versions;
    size_t n_gaps;
    size_t n_scanned, n_packed; /* bytes of definitions, in the pass that is under way */
};

/* An entry from the free list, or a new one. nullptr: the pool is exhausted. */
void *type_pool_take(struct type_pool *pool, void **free_list, size_t size);
/* Overwrites only the size of a pointer at the entry's start. */
void type_pool_give(void **free_list, void *entry);

/* Points `*owner` at a copy, now and whenever the copy moves. Any other definition in the pool may
 * move during the call. False: the pool is exhausted. */
bool type_pool_store(struct type_pool *pool, const struct definition *definition,
                     const struct definition **owner);
void type_pool_discard(struct type_pool *pool, const struct definition *stored);

/* The bytes that are enough for `n` definitions of this size at a time, with their gaps. */
size_t type_pool_need(size_t n, size_t size);

#endif
