/*
 * witness - decides when a report counts in a joint namespace.
 *
 * Pure. A validator carries a report with a claim (claim.h) only if its ledger gives the key the
 * right to it, and is then a *witness*. Among more than f witnesses with the same claim, an honest
 * one has checked the report's right, stamp, author and quota. A report goes through these states:
 *
 *   unconfirmed   It has too few witnesses. Its copies wait (pending.h), but the live state of each
 *                 carrier already *shows* its writes.
 *   confirmed     A copy has brought the last missing witness, and its items are being merged.
 *   merged        Further copies are skipped.
 *
 * For example, a client gives a report to n1 and n2 of four validators. On n3, the copy from n1's
 * feed is stored as pending, and the one from n2's feed confirms the report and merges its items.
 *
 * Witnesses are counted for each report and not for each key, because a key that has lost its right
 * could sign a report with any stamp.
 */
#ifndef APM2_OBSERVE_WITNESS_H
#define APM2_OBSERVE_WITNESS_H

#include "common/pure/observe/pending.h"

/* The state remembers a merged report that only replaces values for this long after its stamp. It
 * remembers all other reports until the horizon. */
#define WITNESS_MEMORY_MS (2u * REPORT_AGE_MAX_MS)

struct witness_status {
    bool is_wanted; /* the report lacks witnesses, and this node is not among its carriers */
    bool is_shown;  /* the live state contains the writes of this node's copy */
};
struct witness_status witness_status(const struct merge *merge, uint64_t stamp,
                                     const struct hash *id);

/* Returns false if the copy needs no witnesses, because it has no key or its namespace was never
 * joint. */
bool witness_applies(const struct merge *merge, const struct carried *carried);

/* ---- private to the merge ---- */

void witness_prefetch(const struct merge *merge, const struct report_copy *copy);
/* Notes the copy's carrier as a witness, and says what the copy does. A repeat adds no witness. */
struct copy_verdict witness_take(struct merge *merge, const struct report_copy *copy);
/* Notes that all items of a copy with this effect have been merged. */
void witness_finish(const struct merge *merge, const struct carried *carried,
                    enum copy_effect effect);
/* True if this row of RANGE_REPORT may be dropped before the horizon reaches it. */
bool witness_is_outdated(const struct merge *merge, const struct wire_state_entry *row);

#endif
