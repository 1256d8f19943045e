/*
 * place_share - how many places in queues a capability may have.
 *
 * Pure. A place counts for three capabilities: the one that would pay for its lease, the delegate
 * directly below the root, and the root. Each of them may use as many places as it leaves free to
 * its rivals. So a root that is alone gets half of the table, a delegate a third, and a capability
 * further down a quarter. Places never count against leases_max, but a promise of leases
 * includes as many places (promise.h).
 */
#ifndef APM2_AUTHORITY_PLACE_SHARE_H
#define APM2_AUTHORITY_PLACE_SHARE_H

#include "services/consensus/authority/state/state.h"

/* For one more place, after `n_before` that are still to be taken. False also if the table is full.
 * The payer is live. */
bool place_share_has_room(const struct authority *authority, uint32_t payer, uint32_t n_before);

void place_share_take(struct authority *authority, struct place *place, uint32_t payer);
void place_share_give_back(struct authority *authority, const struct place *place);

/* The capability that the place was charged to; SLOT_NONE: it has ended. */
uint32_t place_share_payer(const struct authority *authority, const struct place *place,
                           uint64_t time_ms);

#endif
