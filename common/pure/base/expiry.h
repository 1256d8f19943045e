/*
 * expiry - which slot of a table runs out first: a heap by (time, key).
 *
 * Pure; the memory is the caller's, all zero at init. The key makes the order
 * total, so that equal states expire in equal order whatever their history.
 */
#ifndef APM2_EXPIRY_H
#define APM2_EXPIRY_H

#include "common/pure/base/ids.h"

struct expiry_entry {
    uint64_t when_ms;
    uint32_t slot;
    uint32_t key; /* its first bytes: the rest is seldom needed, and far away */
};

struct expiry {
    struct expiry_entry *heap; /* one per slot of the table */
    uint32_t *places;          /* by slot: index in heap + 1; 0: not in it */
    const struct hash *keys;   /* the table's */
    uint32_t n;
};

/* Puts the slot in, or moves it. */
void expiry_set(struct expiry *expiry, uint32_t slot, uint64_t when_ms);
/* Takes the slot out, if it is in. */
void expiry_remove(struct expiry *expiry, uint32_t slot);

/* The first slot that has run out by `now_ms`. False: none has. */
bool expiry_due(const struct expiry *expiry, uint64_t now_ms, uint32_t *ret_slot);

/* When the first slot runs out; UINT64_MAX: there is none. */
static inline uint64_t expiry_first_ms(const struct expiry *expiry)
{
    return expiry->n == 0 ? UINT64_MAX : expiry->heap[0].when_ms;
}

#endif
