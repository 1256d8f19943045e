/*
 * ring - slots in a circular list, with their links in an array of their own.
 *
 * Pure. A ring is named by its first slot, which is SLOT_NONE if the ring is empty. Every operation
 * takes constant time.
 */
#ifndef APM2_RING_H
#define APM2_RING_H

#include "common/pure/base/slot_index.h"

struct ring_link {
    uint32_t next, previous;
};

void ring_append(struct ring_link *links, uint32_t *first, uint32_t slot);
void ring_prepend(struct ring_link *links, uint32_t *first, uint32_t slot);
/* Appends all slots of the ring that begins with `other`. */
void ring_append_all(struct ring_link *links, uint32_t *first, uint32_t other);
void ring_remove(struct ring_link *links, uint32_t *first, uint32_t slot);
/* Removes the first slot and returns it. SLOT_NONE: the ring is empty. */
uint32_t ring_take(struct ring_link *links, uint32_t *first);

/* SLOT_NONE after the last. */
static inline uint32_t ring_next(const struct ring_link *links, uint32_t first, uint32_t slot)
{
    return links[slot].next == first ? SLOT_NONE : links[slot].next;
}

#endif
