#include "common/pure/base/ring.h"

void ring_append_all(struct ring_link *links, uint32_t *first, uint32_t other)
{
    if (other == SLOT_NONE)
        return;
    if (*first == SLOT_NONE) {
        *first = other;
        return;
    }
    uint32_t last = links[*first].previous, other_last = links[other].previous;
    links[last].next = other;
    links[other].previous = last;
    links[other_last].next = *first;
    links[*first].previous = other_last;
}

void ring_append(struct ring_link *links, uint32_t *first, uint32_t slot)
{
    links[slot] = (struct ring_link){slot, slot};
    ring_append_all(links, first, slot);
}

void ring_prepend(struct ring_link *links, uint32_t *first, uint32_t slot)
{
    ring_append(links, first, slot);
    *first = slot;
}

void ring_remove(struct ring_link *links, uint32_t *first, uint32_t slot)
{
    const struct ring_link link = links[slot];

    links[link.previous].next = link.next;
    links[link.next].previous = link.previous;
    if (*first == slot)
        *first = link.next == slot ? SLOT_NONE : link.next;
}

uint32_t ring_take(struct ring_link *links, uint32_t *first)
{
    const uint32_t slot = *first;

    if (slot != SLOT_NONE)
        ring_remove(links, first, slot);
    return slot;
}
