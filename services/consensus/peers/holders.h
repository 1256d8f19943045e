/*
 * holders - the large bundles that each validator has lately said that it holds (PROPOSE 6).
 *
 * Pure. The word often arrives before the body, when the mempool cannot note it yet. Each validator
 * has a list of its own, so a liar displaces only what it has said itself.
 */
#ifndef APM2_HOLDERS_H
#define APM2_HOLDERS_H

#include "common/pure/base/ids.h"
#include "common/pure/base/limits.h"

/* As many of the smallest large bundles as fit into a queue of the bus. */
#define HOLDERS_IDS_MAX 256u

/* Begins as zeros. */
struct holders {
    struct held_ids {
        uint64_t n; /* ever */
        struct hash ids[HOLDERS_IDS_MAX];
    } of[VALIDATORS_MAX];
};

static inline void holders_note(struct holders *holders, uint32_t validator, const struct hash *id)
{
    struct held_ids *held = &holders->of[validator];

    held->ids[held->n++ % HOLDERS_IDS_MAX] = *id;
}

/* Those of `validators` that hold the bundle, a bit each. */
static inline uint64_t holders_among(const struct holders *holders, uint64_t validators,
                                     const struct hash *id)
{
    uint64_t found = 0;

    for (; validators != 0; validators &= validators - 1) {
        const uint32_t validator = (uint32_t)__builtin_ctzll(validators);
        const struct held_ids *held = &holders->of[validator];
        for (uint64_t i = 0; i < min_u64(held->n, HOLDERS_IDS_MAX); i++)
            if (hash_eq(&held->ids[i], id))
                found |= bit_u64(validator);
    }
    return found;
}

#endif
