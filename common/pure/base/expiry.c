#include "common/pure/base/expiry.h"

#include <endian.h>

#include "common/pure/base/must.h"

/* Half as deep as a binary heap, and the children share a cache line or two. */
#define CHILDREN 4u
#define GRANDCHILDREN 16u

/* Only the rare tie branches: the order of keys cannot be predicted. */
static inline bool is_before(const struct expiry *expiry, struct expiry_entry a,
                             struct expiry_entry b)
{
    if (((a.when_ms ^ b.when_ms) | (a.key ^ b.key)) == 0)
        return memcmp(expiry->keys[a.slot].b, expiry->keys[b.slot].b, sizeof(struct hash)) < 0;
    return (a.when_ms < b.when_ms) | ((a.when_ms == b.when_ms) & (a.key < b.key));
}

static inline uint32_t earlier(const struct expiry *expiry, uint32_t a, uint32_t b)
{
    return a + (b - a) * is_before(expiry, expiry->heap[b], expiry->heap[a]);
}

/* Of the children that begin at `first`. */
static uint32_t earliest(const struct expiry *expiry, uint32_t first)
{
    uint32_t found = first;

    if (expiry->n - first >= CHILDREN)
        return earlier(expiry, earlier(expiry, first, first + 1),
                       earlier(expiry, first + 2, first + 3));
    for (uint32_t at = first + 1; at < expiry->n; at++)
        found = earlier(expiry, found, at);
    return found;
}

static void place(struct expiry *expiry, uint32_t index, struct expiry_entry entry)
{
    expiry->heap[index] = entry;
    expiry->places[entry.slot] = index + 1;
}

/* Finds the place of `entry` from the hole at `index` upwards; returns it. */
static uint32_t sift_up(struct expiry *expiry, uint32_t index, struct expiry_entry entry)
{
    while (index > 0) {
        uint32_t above = (index - 1) / CHILDREN;
        if (!is_before(expiry, entry, expiry->heap[above]))
            break;
        place(expiry, index, expiry->heap[above]);
        index = above;
    }
    return index;
}

/* The way down is known only step by step. All that the next step may read is fetched meanwhile. */
static inline __attribute__((always_inline)) void prefetch_below(const struct expiry *expiry,
                                                                 uint64_t first_child)
{
    const uint64_t first = CHILDREN * first_child + 1;

    if (first + GRANDCHILDREN >= expiry->n)
        return;
#pragma GCC unroll 5
    for (uint32_t i = 0; i <= GRANDCHILDREN; i += CHILDREN)
        __builtin_prefetch(&expiry->heap[first + i]);
}

static uint32_t sift_down(struct expiry *expiry, uint32_t index, struct expiry_entry entry)
{
    for (;;) {
        uint64_t first = (uint64_t)CHILDREN * index + 1;
        if (first >= expiry->n)
            return index;
        prefetch_below(expiry, first);
        uint32_t child = earliest(expiry, (uint32_t)first);
        if (!is_before(expiry, expiry->heap[child], entry))
            return index;
        place(expiry, index, expiry->heap[child]);
        index = child;
    }
}

static void settle(struct expiry *expiry, uint32_t hole, struct expiry_entry entry)
{
    uint32_t index = sift_up(expiry, hole, entry);

    if (index == hole)
        index = sift_down(expiry, hole, entry);
    place(expiry, index, entry);
}

void expiry_set(struct expiry *expiry, uint32_t slot, uint64_t when_ms)
{
    uint32_t hole = expiry->places[slot] == 0 ? expiry->n++ : expiry->places[slot] - 1;

    uint32_t key;
    memcpy(&key, expiry->keys[slot].b, sizeof(key));
    settle(expiry, hole, (struct expiry_entry){when_ms, slot, be32toh(key)});
}

void expiry_remove(struct expiry *expiry, uint32_t slot)
{
    if (expiry->places[slot] == 0)
        return;

    uint32_t hole = expiry->places[slot] - 1;
    MUST(hole < expiry->n);
    expiry->places[slot] = 0;
    expiry->n--;
    if (hole < expiry->n)
        settle(expiry, hole, expiry->heap[expiry->n]);
}

bool expiry_due(const struct expiry *expiry, uint64_t now_ms, uint32_t *ret_slot)
{
    if (expiry->n == 0 || expiry->heap[0].when_ms > now_ms)
        return false;
    *ret_slot = expiry->heap[0].slot;
    return true;
}
