/*
 * past_revisions - the revisions of a bundle's events, from its block as the store has it.
 */
#ifndef APM2_PAST_REVISIONS_H
#define APM2_PAST_REVISIONS_H

#include "services/consensus/replica/replica.h"
#include "services/consensus/store/store.h"

/* A bundle in a namespace that exists. */
struct past_bundle {
    const struct hash *chain;
    const struct store_committed *row;
    uint64_t index;     /* in the block */
    uint64_t first_seq; /* of the block's records in that namespace */
};

/* Writes one for each event. False: the block is damaged. */
bool past_revisions_of(const struct replica *replica, const struct past_bundle *bundle,
                       uint64_t ret_revisions[BUNDLE_EVENTS_MAX]);

#endif
