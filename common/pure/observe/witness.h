/*
 * witness - decides when a report counts in a joint namespace.
 *
 * Pure. A validator carries a report only if its ledger permits the signing key to write it. It
 * adds its claim (claim.h), and is then a *witness*. Among more than f witnesses with the same
 * claim, an honest one has checked the report's permission, stamp, author and quota. A report goes
 * through these states:
 *
 *   unconfirmed   It has too few witnesses. Its copies wait (pending.h), but the live state of each
 *                 carrier already *shows* its writes.
 *   confirmed     A copy has brought the last missing witness, and its items are being merged.
 *   merged        Further copies are skipped.
 *
 * For example, a client gives a report to n1 and n2 of four validators. On n3, the copy from n1's
 * feed is stored as pending, and the one from n2's feed confirms the report and merges its items.
 *
 * Witnesses are counted for each report and not once for each signing key, because a key that has
 * lost its permission could still sign a backdated report.
 */
#ifndef APM2_OBSERVE_WITNESS_H
#define APM2_OBSERVE_WITNESS_H

#include "common/pure/observe/pending.h"

/* The row of a merged report normally stays until the horizon. If the report has only last values
 * and running totals, merging it again is harmless, so its row stays only this long after its
 * stamp. */
#define WITNESS_MEMORY_MS (2u * REPORT_AGE_MAX_MS)

struct witness_status {
    bool is_wanted; /* the report lacks witnesses, and this node could still endorse it */
    bool is_shown;  /* the live state contains the writes of this node's copy */
};
struct witness_status witness_status(const struct merge *merge, uint64_t stamp,
                                     const struct hash *id);

/* Returns false if the copy needs no witnesses, because the report is unsigned or its namespace was
 * never joint. */
bool witness_applies(const struct merge *merge, const struct carried *carried);

/* ---- private to the merge ---- */

void witness_prefetch(const struct merge *merge, const struct report_copy *copy);
/* Notes the copy's carrier as a witness, and returns the copy's effect. A second copy from the same
 * carrier adds no witness. */
struct copy_verdict witness_take(struct merge *merge, const struct report_copy *copy);
/* Notes that all items of a copy with this effect have been merged. */
void witness_finish(const struct merge *merge, const struct carried *carried,
                    enum copy_effect effect);
/* True if this row of RANGE_REPORT may be dropped before the horizon reaches it. */
bool witness_is_outdated(const struct merge *merge, const struct wire_state_entry *row);

#endif
