/*
 * shares - how much of its shares (the setting author_share) each validator uses on this node.
 */
#ifndef APM2_ANTI_ENTROPY_SHARES_H
#define APM2_ANTI_ENTROPY_SHARES_H

#include "common/platform/service/service.h"
#include "services/anti-entropy/core/feeds.h"
#include "services/anti-entropy/peers/roster.h"

struct shares {
    /* Borrowed. */
    struct service_env *env;
    const struct feed_roster *roster;
    const struct feeds *feeds;

    uint64_t counted_ms; /* when the metrics were last set */
};

/* Its history, or for telemetry its entries in the state if those take more. */
uint64_t shares_used(const struct shares *shares, uint32_t validator, enum feed_share share);
/* Is this share of a validator too full for an observation of the largest size? */
bool shares_is_full(const struct shares *shares, uint32_t validator, enum feed_share share);
/* The part of this share of a validator that is used, from 0 on. */
double shares_fill(const struct shares *shares, uint32_t validator, enum feed_share share);
void shares_turn(struct shares *shares, uint64_t now_ms);

#endif
