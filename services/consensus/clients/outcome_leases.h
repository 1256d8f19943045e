/*
 * outcome_leases - what an outcome says of leases: for each event of a bundle, who holds the
 * resource that it is about.
 *
 * The client that asked for a lease learns its grant from it, and one that was refused the holder,
 * without asking again. The writer of an object learns its revision in the same place.
 */
#ifndef APM2_OUTCOME_LEASES_H
#define APM2_OUTCOME_LEASES_H

#include "common/pure/event/bundle.h"
#include "services/consensus/authority/lookup/read_right.h"

struct outcome_leases {
    struct blobs blobs; /* for the outcome's message */
    struct span *items;
    uint8_t *bytes;
};

/* A bundle, and what became of each of its events. */
struct outcome_events {
    const struct bundle_view *bundle;
    struct span codes;
    const uint64_t *revisions;      /* may be nullptr unless outcome_needs_revisions */
    const struct read_scope *scope; /* the signer's; beyond it, it is told only its own leases */
};

bool outcome_needs_revisions(const struct bundle_view *bundle, struct span codes);

/* Leases as they are now. */
void outcome_leases_init(struct outcome_leases *leases, const struct authority *authority,
                         const struct outcome_events *events);
void outcome_leases_release(struct outcome_leases *leases);

#endif
