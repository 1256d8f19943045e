/*
 * step_lapse - typed objects leave their states by time, or with their leases.
 *
 * Pure; private to the authority. A lapse is a derived record: ObjectLapsed, or ObjectExpired if
 * it deletes the object. An AdjudicationTimeout follows if votes were being cast. The next state's
 * own lapse counts from the block that records this one.
 */
#ifndef APM2_AUTHORITY_STEP_LAPSE_H
#define APM2_AUTHORITY_STEP_LAPSE_H

#include "services/consensus/authority/state/state.h"

/* The typed object's state lapses now. */
void lapse_take(struct authority *authority, struct derived *derived, uint32_t slot);

/* A block records a bounded number of lapses, so a typed object may be overdue. */
bool lapse_is_due(const struct authority *authority, uint32_t slot);

/* At most `max` lapses by time, in the order of (time, key). Returns how many. */
uint32_t lapse_sweep(struct authority *authority, struct derived *derived, uint32_t max);

/* The block time of the next lapse by time; UINT64_MAX: there is none. */
uint64_t lapse_next_ms(const struct authority *authority);

/* Block time has gone back from `from_ms` (rewind.h). */
void lapse_rewind(struct authority *authority, uint32_t slot, uint64_t from_ms);

/* Drops the yes votes that no longer count, if there are any. An approved request is then pending.
 */
void lapse_votes(struct authority *authority, struct derived *derived, uint32_t slot);

#endif
