/*
 * kept_outcomes - the outcomes of blocks that reached the database in the last few seconds.
 *
 * Every client has its outcome confirmed by further nodes. If it is busy or far away, its question
 * comes after the block was recorded, and the database would have to read the whole block for it.
 * That would make a slow cluster slower still.
 */
#ifndef APM2_KEPT_OUTCOMES_H
#define APM2_KEPT_OUTCOMES_H

#include "services/consensus/commit/commit_log.h"

#define KEPT_OUTCOMES_MS 10000u
#define KEPT_OUTCOMES_BYTES_MAX (3u * MIB)

/* Takes the row over, and drops those that are too old or too many. */
void kept_outcomes_add(struct commit_log *log, struct executed_row *row, uint64_t now_ms);
/* Only what executed_row_outcome needs is left of the row. NULL: it is not kept. */
const struct executed_row *kept_outcomes_find(const struct commit_log *log, uint64_t height,
                                              uint64_t now_ms);
void kept_outcomes_release(struct commit_log *log);

#endif
