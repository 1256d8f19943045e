/*
 * pending - stores the copies of reports in joint namespaces that still lack witnesses (witness.h).
 *
 * Pure. The state keeps such a copy so that other validators can endorse it even after the feed's
 * record has been anchored and deleted. The copy is charged only to its carrier, so a lying node
 * fills only its own share. A copy is in one of two states:
 *
 *   waiting   It is younger than PENDING_OVERDUE_MS.
 *   listed    It is overdue, and its items are on the late list as "unconfirmed".
 *
 * For example, a node that is cut off accepts a report, and lists it after 10 s. When the network
 * heals, a second of the four validators endorses it. pending_resolve then removes the copy and its
 * listing. If that does not happen before the horizon, the copy expires.
 *
 * A row in RANGE_PENDING has the carrier's claim as `value`, the report's id as `source`, and the
 * signed report as its file. `total` is the time at which it was stored, and `count` is 1 if
 * listed.
 */
#ifndef APM2_OBSERVE_PENDING_H
#define APM2_OBSERVE_PENDING_H

#include "common/pure/observe/merge_state.h"

#define PENDING_OVERDUE_MS 10000u
/* A search of the map with this stamp skips the listed copies, whose merge_due_stamp is
 * UINT64_MAX. */
#define PENDING_UNLISTED_STAMP (UINT64_MAX - 1)

/* A *copy*: a report as one node has carried it in its feed. */
struct report_copy {
    const struct wire_feed_record *record;
    const struct carried *carried;
    struct span claim; /* empty: the report is unsigned, or rules 4 apply */
    uint64_t carrier_hash64;
};

static inline uint64_t pending_since_ms(const struct wire_state_entry *row)
{
    return row->total;
}

static inline bool pending_is_listed(const struct wire_state_entry *row)
{
    return row->count != 0;
}

/* Builds the prefix of the keys of all copies that one node has carried. */
void pending_prefix(struct entry_key *key, uint64_t carrier_hash64);
/* Returns the row's signed report, or an empty span after a storage error. */
struct span pending_report(const struct merge *merge, const struct wire_state_entry *row);

/* A node's live state shows the writes of its own waiting copies, but each anchor resets the live
 * state. This function merges those copies into it again. It works in slices like
 * merge_release_waiting, but never splits a report. `at` starts empty. */
bool pending_show_own(struct merge *merge, struct entry_key *at);

/* ---- private to the merge ---- */

void pending_prefetch(const struct merge *merge, const struct report_copy *copy);
/* Stores the copy as waiting, unless it is stored already. */
void pending_keep(struct merge *merge, const struct report_copy *copy);
/* Call this when the report has enough witnesses. It drops the copies of these carriers (a list of
 * hash64), and their entries in the late list. */
void pending_resolve(struct merge *merge, const struct carried *carried, struct span carriers);
/* Puts the items of a waiting copy on the late list, if the copy is overdue. */
void pending_review(struct merge *merge, const struct entry_key *key, struct wire_state_entry row);

#endif
