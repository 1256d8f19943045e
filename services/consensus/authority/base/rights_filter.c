#include "services/consensus/authority/base/rights_filter.h"

#include <sodium.h>

static_assert(EVENT_LIST_MAX <= 32, "a bit for each wanted right");

/* A right's hash is the sum of these two. A star counts as 0. */
struct half_hashes {
    uint32_t family, verb;
};

static uint64_t hash_half(const struct slot_seed *seed, struct span half)
{
    uint64_t hash = 0;

    if (!right_is_star(half))
        (void)crypto_shorthash((uint8_t *)&hash, half.data, half.size, (const uint8_t *)seed);
    return hash;
}

static struct half_hashes hash_right(const struct slot_seed *seed, const struct right *right)
{
    return (struct half_hashes){(uint32_t)hash_half(seed, right->family),
                                (uint32_t)(hash_half(seed, right->verb) >> 32)};
}

void right_hashes_init(struct right_hashes *hashes, const struct slot_seed *seed, struct span held)
{
    struct right right;

    hashes->n = 0;
    for (size_t cursor = 0; rights_next(held, &cursor, &right);) {
        const struct half_hashes halves = hash_right(seed, &right);
        /* Only genesis can give more rights than the list holds. */
        if (hashes->n == EVENT_LIST_MAX || (halves.family == 0 && halves.verb == 0)) {
            hashes->n = 0;
            return;
        }
        hashes->list[hashes->n++] = halves.family + halves.verb;
    }
}

static void mark(struct rights_filter *filter, uint32_t hash, uint32_t bit)
{
    filter->tables[0][hash % RIGHTS_FILTER_SLOTS] |= bit;
    filter->tables[1][(hash >> 16) % RIGHTS_FILTER_SLOTS] |= bit;
}

void rights_filter_init(struct rights_filter *filter, const struct slot_seed *seed,
                        struct span wanted)
{
    struct right right;
    size_t cursor = 0;

    memset(filter, 0, sizeof(*filter));
    for (uint32_t bit = 1; bit != 0 && rights_next(wanted, &cursor, &right); bit <<= 1) {
        const struct half_hashes halves = hash_right(seed, &right);
        filter->wanted |= bit;
        mark(filter, halves.family + halves.verb, bit);
        mark(filter, halves.family, bit);
        mark(filter, halves.verb, bit);
    }
}

bool rights_filter_passes(const struct rights_filter *filter, const struct right_hashes *held)
{
    uint32_t covered = 0;

    for (uint32_t i = 0; i < held->n; i++)
        covered |= filter->tables[0][held->list[i] % RIGHTS_FILTER_SLOTS] &
                   filter->tables[1][(held->list[i] >> 16) % RIGHTS_FILTER_SLOTS];
    return held->n == 0 || covered == filter->wanted;
}
