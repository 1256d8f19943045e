/*
 * merge_rows - stores and drops entries, and keeps what follows from them: usage, files and sizes.
 *
 * Pure; private to the merge. Every stored entry counts against the share of the node that carried
 * it. Values, and what is kept for possible removals, also count against quotas: those of the
 * entry's claim once that is confirmed, and otherwise that of the signing key.
 */
#ifndef APM2_OBSERVE_MERGE_ROWS_H
#define APM2_OBSERVE_MERGE_ROWS_H

#include "common/pure/observe/merge_state.h"

/* Zeroes the entry if there is none. */
bool merge_get(const struct merge *merge, const struct entry_key *key,
               struct wire_state_entry *ret_entry);
/* Charges nobody. */
void merge_put(const struct merge *merge, const struct entry_key *key,
               const struct wire_state_entry *entry);
void merge_expect(const struct merge *merge, const struct entry_key *key);
/* Adds to the `total` and the `count` of a row that exists only while one of them is not zero. */
void merge_count(const struct merge *merge, const struct entry_key *key, int64_t total,
                 int64_t count);

/* An entry that moves is stored at its new key first, so that its file stays. */
void merge_store(struct merge *merge, const struct entry_key *key,
                 const struct wire_state_entry *entry);
/* The same for a caller that has read the key's `old` entry, or found none. */
void merge_replace(struct merge *merge, const struct entry_key *key,
                   const struct wire_state_entry *entry, const struct wire_state_entry *old);
void merge_drop(struct merge *merge, struct span key, const struct wire_state_entry *entry);
/* Writes the pending charges. Every public function of the merge ends with it. */
void merge_write_charges(struct merge *merge);
/* Adds the `total` and `count` of a row of RANGE_CLAIM to whoever pays for it. */
void merge_charge_claim(const struct merge *merge, const struct wire_state_entry *claim_row,
                        bool is_confirmed, int64_t sign);

/* False: no row of RANGE_SIZE counts the row of this key. */
bool merge_size_key(const struct merge *merge, struct span key,
                    const struct wire_state_entry *entry, struct entry_key *ret_key);
/* Lists a write that has had no effect. */
void merge_list_late(struct merge *merge, struct wire_state_entry entry);
/* The same with one of the reasons of entry.h. The list is outside the quotas, so it keeps no files
 * or long values of such writes. */
void merge_list_lost(struct merge *merge, struct wire_state_entry entry, const char *reason);
/* Stores a file with one reference, which the caller takes back from `ret_key` with merge_count. */
void merge_hold_file(const struct merge *merge, struct span digest, struct span file,
                     struct entry_key *ret_key);

/* Takes the work for one entry from the budget. */
void merge_spend(struct merge *merge, const struct wire_state_entry *entry);
/* merge_release has work at this time. */
void merge_note_due(struct merge *merge, uint64_t due_ms);
bool merge_is_validator(const struct merge *merge, uint64_t mark);
/* So many validators include an honest one. */
uint32_t merge_witnesses_needed(const struct merge *merge);

#endif
