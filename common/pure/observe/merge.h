/*
 * merge - applies nodes' records and clients' reports to the merged state (entry.h).
 *
 * Pure: the caller's map holds the entries. The same entries, records and settings always give the
 * same bytes, which anchors rely on. Under rules 5, the values are also the same for any order of
 * the records, and with any repeats. README.md defines the terms.
 *
 * The caller fills in a struct merge, and gives it the records of all feeds. It works in *slices*:
 * a function returns false when it has used up `budget`, or has met an id that an unfinished
 * removal is changing. The caller may merge other records, and then repeats the call with the same
 * arguments.
 */
#ifndef APM2_OBSERVE_MERGE_H
#define APM2_OBSERVE_MERGE_H

#include "common/pure/observe/merge_state.h"

/* Merges a record that a node has written itself. `id` is the record's leaf in its feed. */
[[nodiscard]] bool merge_record(struct merge *merge, const struct wire_feed_record *record,
                                const struct hash *id, bool has_known_schema);

/* How far a report has been merged. It starts zeroed, and must stay at the same address while a
 * removal is unfinished. */
struct merge_progress {
    size_t cursor; /* for report_next */
    uint32_t index;
    bool has_waiting;   /* an item waits for its author's origin */
    bool is_unfinished; /* an earlier slice has begun, and has set `verdict` */
    struct copy_verdict verdict;
    struct sweep sweep;
};
/* Merges the report that a record carries. The caller must have checked its signature. */
[[nodiscard]] bool merge_report(struct merge *merge, const struct wire_feed_record *record,
                                const struct carried *carried, struct merge_progress *progress);

/* These two tell the map which keys the merge will read, so that it can load them together. They
 * use up `budget`, and change no entry. */
void merge_prefetch_record(struct merge *merge, const struct wire_feed_record *record,
                           const struct hash *id);
void merge_prefetch_report(struct merge *merge, const struct wire_feed_record *record,
                           const struct carried *carried, const struct merge_progress *progress);

/* Applies the entries whose time has come or whose author's origin is now known, and lists overdue
 * reports as late. `at` keeps the position between slices. It starts empty, and is empty again when
 * the function returns true. */
bool merge_release_waiting(struct merge *merge, struct entry_key *at);

/* Returns the entry for a report's item, without its source and its file's hash. */
struct wire_state_entry merge_entry_of(const struct wire_signed_report *report,
                                       const struct wire_reported *item);
/* Builds the key under which the amount at this index of a report with a request id is kept. The
 * amount's `actor` must be the origin. */
void merge_request_key(struct entry_key *key, struct wire_state_entry amount, uint32_t index);
/* True if this validator has carried a removal of the entry, which may not be in force yet. */
bool merge_has_carried_removal(struct entry_map map, const struct wire_state_entry *entry,
                               uint64_t hash64);

/* ---- for implementing the map's `search` ---- */

/* Returns the lowest stamp of a removal that has to visit this row. */
uint64_t merge_due_stamp(bool uses_rules_5, struct span key, const struct wire_state_entry *entry);
/* Lists the sizes of the prefixes by which the merge may search for this key, and returns their
 * number. */
size_t merge_prefixes(struct span key, size_t ret_sizes[3]);

#endif
