/*
 * cost - what a bundle's execution costs every validator, told by the bundle's bytes alone.
 *
 * Pure. The one unit for work that others can make a validator do. One unit is about a
 * microsecond of one core. Prices are for the worst state that an event can meet. They are rules
 * of the chain, as the limits are: all validators must agree on them.
 *
 * A block may cost BLOCK_COST_MAX, or less if genesis says so. What its bytes do not tell (leases
 * that expire, the capabilities below a revoked one) is paid from a budget of its own,
 * BLOCK_UPKEEP_MAX: what is left over is done in the blocks that follow.
 */
#ifndef APM2_COST_H
#define APM2_COST_H

#include "common/pure/event/event.h"

/* Upkeep: leases and capabilities that end in one block, at most. */
#define COST_OF_END 10u
#define BLOCK_EXPIRIES_MAX (BLOCK_UPKEEP_MAX / COST_OF_END)

/* After its bundles, a block takes at most so many steps of each kind in the queues for leases:
 * places that lapse, places that are granted or passed over, and places that are called. A grant
 * costs as much as a LeaseIssued, and the other steps much less. */
#define BLOCK_QUEUE_STEPS_MAX 1000u

/* So many objects end with their leases in one block, at most. They have a budget of their own, so
 * that a stream of expiring leases cannot keep them alive. */
#define BLOCK_OBJECT_ENDS_MAX 1000u

/* So many typed objects lapse by time at the start of one block, at most. */
#define BLOCK_LAPSES_MAX 500u

/* An amendment pays so much for each descendant whose terms it may have to narrow. */
#define COST_OF_DESCENDANT 20u

/* What an event costs besides under these rules. It never falls with later ones. Voters of older
 * rules have to accept every block that a released program may propose. */
uint32_t cost_surcharge(enum event_type type, struct span payload, uint64_t rules);

/* An event record of a type, `bytes` long; EVENT_NONE for an unknown type. */
uint32_t cost_of_event(enum event_type type, size_t bytes);

/* A step whose schema reads its data several times says so in the first member of its payload, and
 * pays for each pass. Returns 1 for any other payload. */
#define COST_PASSES_FIELD "passes"
#define COST_PASSES_MAX 32u
uint32_t cost_passes(struct span payload);

#endif
