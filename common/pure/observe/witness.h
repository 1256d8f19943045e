/*
 * witness - decides when a report counts in a joint namespace.
 *
 * Pure. A validator carries a report with a claim (claim.h) only if its ledger gives the key the
 * right. The report counts once more than f validators have carried it with the same claim, so an
 * honest one has checked its right, its stamp, its author and its quota. Witnesses are counted for
 * each report, and not for each key, because a key that has lost its right can sign any stamp.
 *
 * The copy that completes the witnesses merges the items. Earlier copies wait (pending.h), except
 * that a node's live state shows the writes of its own copies.
 */
#ifndef APM2_OBSERVE_WITNESS_H
#define APM2_OBSERVE_WITNESS_H

#include "common/pure/observe/pending.h"

/* So long after its stamp, the state remembers a counted report that only replaces values. It
 * remembers all others until the horizon. */
#define WITNESS_MEMORY_MS (2u * REPORT_AGE_MAX_MS)

struct witness_status {
    bool is_wanted; /* the report lacks witnesses, and this node is not among its carriers */
    bool is_shown;  /* the live state has the writes of this node's copy */
};
struct witness_status witness_status(const struct merge *merge, uint64_t stamp,
                                     const struct hash *id);

/* False: the copy counts by itself, because it has no key or its namespace was never joint. */
bool witness_applies(const struct merge *merge, const struct carried *carried);

/* ---- private to the merge ---- */

void witness_plan(const struct merge *merge, const struct report_copy *copy);
/* Notes the copy's carrier as a witness. A repetition changes nothing. */
struct copy_verdict witness_take(struct merge *merge, const struct report_copy *copy);
/* All items of a copy with this effect have been merged. */
void witness_finish(const struct merge *merge, const struct carried *carried,
                    enum copy_effect effect);
/* May this row of RANGE_REPORT go before the horizon? */
bool witness_is_outdated(const struct merge *merge, const struct wire_state_entry *row);

#endif
