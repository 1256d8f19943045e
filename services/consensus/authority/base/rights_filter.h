/*
 * rights_filter - rules out capabilities that lack a right, without reading their texts.
 *
 * Pure; private to the authority. A key may hold hundreds of capabilities with 32 rights each.
 * Each capability keeps the hashes of its rights, and a search looks them up in a filter of the
 * rights that it wants. Like a Bloom filter, it never rejects a capability that has them, and the
 * text decides about one that passes. So it changes no result, and is no part of the state. The
 * hashes are seeded with the node's secret, so that nobody can choose names that pass.
 */
#ifndef APM2_AUTHORITY_RIGHTS_FILTER_H
#define APM2_AUTHORITY_RIGHTS_FILTER_H

#include "common/pure/base/slot_index.h"
#include "common/pure/event/rights.h"

#define RIGHTS_FILTER_SLOTS 512u

struct right_hashes {
    uint32_t n; /* 0: the capability passes every filter */
    uint32_t list[EVENT_LIST_MAX];
};

/* Each wanted right has a bit. A hash selects a slot in both tables, and may cover the rights whose
 * bits are set in both. */
struct rights_filter {
    uint32_t wanted;
    uint32_t tables[2][RIGHTS_FILTER_SLOTS];
};

void right_hashes_init(struct right_hashes *hashes, const struct slot_seed *seed, struct span held);
void rights_filter_init(struct rights_filter *filter, const struct slot_seed *seed,
                        struct span wanted);
bool rights_filter_passes(const struct rights_filter *filter, const struct right_hashes *held);

#endif
