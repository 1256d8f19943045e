/*
 * owner - finds a struct from a pointer to one of its members.
 *
 * An intrusive container (list.h, treap.h, hash_table.h, timer_heap.h) knows only the links that
 * its items have as members. Its user turns a link back into the item with OWNER_OF.
 */
#ifndef APM2_OWNER_H
#define APM2_OWNER_H

#include <stddef.h>

static inline void *owner_at(const void *member, size_t offset)
{
    return member != nullptr ? (char *)member - offset : nullptr;
}

/* The struct of which `pointer` is the `member`. nullptr if the pointer is nullptr. */
#define OWNER_OF(pointer, type, member) ((type *)owner_at(pointer, offsetof(type, member)))

#endif
