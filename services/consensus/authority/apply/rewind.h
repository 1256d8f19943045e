/*
 * rewind - block time goes back to the validators' clocks (CLOCK 6).
 *
 * Pure; private to the authority. A config event opens the way, and the next block may then be
 * dated before its parent. Before its bundles, that block moves back the ends that were set in what
 * is now the future. All other ends stay: they were set by a true time.
 */
#ifndef APM2_AUTHORITY_REWIND_H
#define APM2_AUTHORITY_REWIND_H

#include "services/consensus/authority/state/state.h"

/* A moved lease counts as renewed this long after the block. The block may be that much older than
 * a voter's clock (VOTE 6), and no holder has asked later than that voter saw it. */
#define REWIND_MARGIN_MS TIME_BEHIND_MAX_MS

/* The work of one block. */
struct rewind_walk {
    uint64_t from_ms; /* the parent's time; 0: there is no work, or no more */
    uint32_t next_lease, next_object, next_place;
};

/* A block with this time begins; the state still has its parent's. */
struct rewind_walk rewind_begin(struct authority *authority, uint64_t time_ms);
/* At most `n` steps. False: there is more to do. */
bool rewind_go_on(struct authority *authority, struct rewind_walk *walk, uint32_t n);

#endif
