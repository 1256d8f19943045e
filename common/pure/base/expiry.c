#include "common/pure/base/expiry.h"

#include <endian.h>

#include "common/pure/base/must.h"

/* Half as deep as a binary heap, and the children share a cache line or two. */
constexpr unsigned CHILDREN = 4;
constexpr unsigned GRANDCHILDREN = 16;

typedef unsigned __int128 rank;

static inline rank rank_of(struct expiry_entry entry)
{
    return (rank)entry.when_ms << 64 | entry.key;
}

/* Only the rare tie branches: the order of keys cannot be predicted. */
static inline bool is_before(const struct expiry *expiry, struct expiry_entry a,
                             struct expiry_entry b)
{
    if (__builtin_expect(a.key == b.key, false) && a.when_ms == b.when_ms)
        return memcmp(expiry->keys[a.slot].b, expiry->keys[b.slot].b, sizeof(struct hash)) < 0;
    return rank_of(a) < rank_of(b);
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

/* Moves the hole down to a leaf, and returns its place. */
static uint32_t sink_hole(struct expiry *expiry, uint32_t index)
{
    for (uint64_t first; (first = (uint64_t)CHILDREN * index + 1) < expiry->n;) {
        prefetch_below(expiry, first);
        uint32_t child = earliest(expiry, (uint32_t)first);
        place(expiry, index, expiry->heap[child]);
        index = child;
    }
    return index;
}

/* A renewed entry, and the last one, usually belong near the leaves. Searching from there saves a
 * comparison at each level. The local copy lets the compiler keep the fields in registers. */
static void settle(const struct expiry *expiry, uint32_t hole, struct expiry_entry entry)
{
    struct expiry local = *expiry;

    place(&local, sift_up(&local, sink_hole(&local, hole), entry), entry);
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
