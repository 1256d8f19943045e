/*
 * merge - how records and reports change the entries of the state (entry.h).
 *
 * Pure: the caller's map holds the entries. The same entries, records and settings give the same
 * bytes, which anchors rely on. Under the rules 5, records in any order and with any repeats also
 * give the same values.
 *
 * Work is done in slices. A function that returns false has used up `budget`, or has met an id
 * that an unfinished removal is changing. The caller may merge other records before it calls again.
 */
#ifndef APM2_OBSERVE_MERGE_H
#define APM2_OBSERVE_MERGE_H

#include "common/pure/observe/merge_state.h"

/* A node's own record, whose leaf is `id`. */
[[nodiscard]] bool merge_record(struct merge *merge, const struct wire_feed_record *record,
                                const struct hash *id, bool has_known_schema);

/* How far a report is merged. Begins as zeros, and may not move while a removal is unfinished. */
struct merge_progress {
    size_t cursor; /* for report_next */
    uint32_t index;
    bool has_waiting;   /* an item waits for its author's origin */
    bool is_unfinished; /* an earlier slice has reached the verdict */
    struct copy_verdict verdict;
    struct sweep sweep;
};
/* The caller has checked the signature. */
[[nodiscard]] bool merge_report(struct merge *merge, const struct wire_feed_record *record,
                                const struct carried *carried, struct merge_progress *progress);

/* These change nothing. They tell the map what it will be asked for, and use up `budget`. */
void merge_plan_record(struct merge *merge, const struct wire_feed_record *record,
                       const struct hash *id);
void merge_plan_report(struct merge *merge, const struct wire_feed_record *record,
                       const struct carried *carried, const struct merge_progress *progress);

/* Lets in the entries whose time has come, or whose author's origin is known now, and lists
 * overdue reports. `at` keeps the
 * place between slices, and begins and ends empty. */
bool merge_release(struct merge *merge, struct entry_key *at);

/* The entry of a report's item, without its source and its file's hash. */
struct wire_state_entry merge_entry_of(const struct wire_signed_report *report,
                                       const struct wire_reported *item);
/* Where the amount at this index of a report with a request id is kept. Its `actor` is the origin.
 */
void merge_request_key(struct entry_key *key, struct wire_state_entry amount, uint32_t index);
/* Has the validator with this mark carried a removal of the entry? Others may still have to. */
bool merge_has_carried_removal(struct entry_map map, const struct wire_state_entry *entry,
                               uint64_t mark);

/* ---- for the map's `search` ---- */

/* The lowest stamp of a removal that has to visit this row. */
uint64_t merge_due_stamp(bool uses_rules_5, struct span key, const struct wire_state_entry *entry);
/* The sizes of the prefixes by which this key may be searched. Returns their number. */
size_t merge_prefixes(struct span key, size_t ret_sizes[3]);

#endif
