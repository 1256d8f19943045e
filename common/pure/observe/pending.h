/*
 * pending - the copies of reports that still lack witnesses (witness.h).
 *
 * Pure. The state keeps each such copy, so that validators can endorse it after its record has been
 * anchored and dropped. Only its carrier pays for it, so a liar's copies fill nothing but its own
 * share. A copy that has waited for PENDING_PATIENCE_MS is listed among the late writes.
 *
 * A row of RANGE_PENDING has the carrier's claim as `value`, the report's id as `source`, and the
 * signed report as its file. `total` is the time at which it entered this state, and `count` is 1
 * once it is listed.
 */
#ifndef APM2_OBSERVE_PENDING_H
#define APM2_OBSERVE_PENDING_H

#include "common/pure/observe/merge_state.h"

#define PENDING_PATIENCE_MS 10000u
/* A search with this stamp passes over the listed copies. */
#define PENDING_UNLISTED_STAMP (UINT64_MAX - 1)

/* A report as one node has carried it. */
struct report_copy {
    const struct wire_feed_record *record;
    const struct carried *carried;
    struct span claim; /* empty: it has no key, or the rules 4 apply */
    uint64_t carrier_mark;
};

static inline uint64_t pending_since_ms(const struct wire_state_entry *row)
{
    return row->total;
}

static inline bool pending_is_listed(const struct wire_state_entry *row)
{
    return row->count != 0;
}

/* What the keys of all copies of one carrier begin with. */
void pending_prefix(struct entry_key *key, uint64_t carrier_mark);
/* The signed report of a row. It is empty if the map has failed. */
struct span pending_report(const struct merge *merge, const struct wire_state_entry *row);

/* Merges this node's unlisted copies into a live state that has begun anew on top of an anchor. It
 * works in slices like merge_release, but each report takes only one. `at` begins empty. */
bool pending_show_own(struct merge *merge, struct entry_key *at);

/* ---- private to the merge ---- */

void pending_plan(const struct merge *merge, const struct report_copy *copy);
void pending_keep(struct merge *merge, const struct report_copy *copy);
/* The report counts now. Drops the copies of the carriers with these marks, and their listing. */
void pending_resolve(struct merge *merge, const struct carried *carried, struct span carriers);
/* Lists the items of an unlisted copy if it is overdue. */
void pending_review(struct merge *merge, const struct entry_key *key, struct wire_state_entry row);

#endif
