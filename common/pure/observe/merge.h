/*
 * merge - applies nodes' records and clients' reports to the merged state (entry.h).
 *
 * Pure: the caller's map holds the entries. The same entries, records and settings always give the
 * same bytes, which anchors rely on. Under rules 5, the values are also the same for any order of
 * the records, and with any repeats. README.md defines the terms.
 *
 * The caller fills in a struct merge, and passes it the records of all feeds. Long work is done in
 * *slices*: a function returns false when it has used up `budget`, or when it needs an id whose
 * rows an unfinished removal is still deleting. The caller may then merge other records, and later
 * repeats the call with the same arguments.
 */
#ifndef APM2_OBSERVE_MERGE_H
#define APM2_OBSERVE_MERGE_H

#include "common/pure/observe/merge_state.h"

/* Merges a node's own write. `id` is the record's hash in its feed's Merkle tree. */
[[nodiscard]] bool merge_record(struct merge *merge, const struct wire_feed_record *record,
                                const struct hash *id, bool has_known_schema);

/* How far a report has been merged. It starts zeroed, and must stay at the same address while a
 * removal is unfinished. */
struct merge_progress {
    size_t cursor;      /* for report_next */
    uint32_t index;     /* of the next item */
    bool has_waiting;   /* an item waits for its author's origin */
    bool is_unfinished; /* an earlier slice has begun, and has set `verdict` */
    struct copy_verdict verdict;
    struct sweep sweep;
};
/* Merges the report that a record carries. The caller must have checked its signature. */
[[nodiscard]] bool merge_report(struct merge *merge, const struct wire_feed_record *record,
                                const struct carried *carried, struct merge_progress *progress);

/* These functions tell the map which keys the merge will read, so that it can load them together.
 * They use up `budget`, and change no entry. */
void merge_prefetch_record(struct merge *merge, const struct wire_feed_record *record,
                           const struct hash *id);
void merge_prefetch_report(struct merge *merge, const struct wire_feed_record *record,
                           const struct carried *carried, const struct merge_progress *progress);

/* Goes through the rows that are waiting. It puts overdue copies on the late list, confirms claims
 * that now have enough witnesses, and applies the held writes that are due and the writes whose
 * origin is now known. `at` keeps the position between slices. It starts empty, and is empty again
 * when the function returns true. */
bool merge_release_waiting(struct merge *merge, struct entry_key *at);

/* Returns the entry for a report's item. The caller adds the stamps, the carrier, the source and
 * the file's hash. */
struct wire_state_entry merge_entry_of(const struct wire_signed_report *report,
                                       const struct wire_reported *item);
/* Builds the key in RANGE_KEPT for item `index` of a report with a request id (report.h). The item
 * must be an amount, and its `actor` must be the origin. */
void merge_request_key(struct entry_key *key, struct wire_state_entry amount, uint32_t index);
/* True if the validator `hash64` has carried a removal that covers the entry, even if that removal
 * still lacks witnesses. */
bool merge_has_carried_removal(struct entry_map map, const struct wire_state_entry *entry,
                               uint64_t hash64);

/* ---- for implementing the map's `search` ---- */

/* Returns the row's *due stamp*: the lowest stamp of a removal that has to visit this row. */
uint64_t merge_due_stamp(bool uses_rules_5, struct span key, const struct wire_state_entry *entry);
/* The merge may search for this key by up to three of its prefixes. This function writes their
 * lengths to `ret_sizes`, and returns how many there are. */
size_t merge_prefixes(struct span key, size_t ret_sizes[3]);

#endif
