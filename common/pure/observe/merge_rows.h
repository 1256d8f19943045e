/*
 * merge_rows - stores and drops entries, and updates what depends on them: usage, files and sizes.
 *
 * Pure; private to the merge, whose parts reach the map through these functions. Every stored entry
 * counts against the share of the node that carried it. Values, and the entries in RANGE_KEPT, also
 * count against quotas: those of the entry's claim once that is confirmed, and otherwise that of
 * the signing key.
 */
#ifndef APM2_OBSERVE_MERGE_ROWS_H
#define APM2_OBSERVE_MERGE_ROWS_H

#include "common/pure/observe/merge_state.h"

/* Returns false, and zeroes the entry, if the key has no row. */
bool merge_get(const struct merge *merge, const struct entry_key *key,
               struct wire_state_entry *ret_entry);
/* Writes a row, or deletes it if `entry` is nullptr, without charging anybody. */
void merge_put(const struct merge *merge, const struct entry_key *key,
               const struct wire_state_entry *entry);
/* Tells the map that the key will soon be read. */
void merge_expect(const struct merge *merge, const struct entry_key *key);
/* Adds to the `total` and the `count` of a row. The row is deleted when both are zero. */
void merge_count(const struct merge *merge, const struct entry_key *key, int64_t total,
                 int64_t count);

/* Writes an entry, and charges for it. To move an entry, store it at its new key before dropping
 * the old one, so that its file is not deleted. */
void merge_store(struct merge *merge, const struct entry_key *key,
                 const struct wire_state_entry *entry);
/* Does the same for a caller that has already read the key. `old` is nullptr if it had no row. */
void merge_replace(struct merge *merge, const struct entry_key *key,
                   const struct wire_state_entry *entry, const struct wire_state_entry *old);
/* Deletes an entry, and refunds its charge. */
void merge_drop(struct merge *merge, struct span key, const struct wire_state_entry *entry);
/* Writes the collected changes of usage to the map. Every public function of the merge ends with
 * it. */
void merge_write_charges(struct merge *merge);
/* Adds the usage in a row of RANGE_CLAIM to that of its accounts, or of its key while it is
 * unconfirmed. A `sign` of -1 subtracts it. */
void merge_charge_claim(const struct merge *merge, const struct wire_state_entry *claim_row,
                        bool is_confirmed, int64_t sign);

/* Builds the key in RANGE_SIZE that counts this row. Returns false if the row is not counted. */
bool merge_size_key(const struct merge *merge, struct span key,
                    const struct wire_state_entry *entry, struct entry_key *ret_key);
/* Adds a write that has had no effect to the list of late writes. */
void merge_list_late(struct merge *merge, struct wire_state_entry entry);
/* Does the same with one of the reasons in entry.h. It drops files and long values, because the
 * list counts against no quota. */
void merge_list_lost(struct merge *merge, struct wire_state_entry entry, const char *reason);
/* Stores a file with a temporary reference. The caller removes that by merge_count on `ret_key`. */
void merge_pin_file(const struct merge *merge, struct span digest, struct span file,
                    struct entry_key *ret_key);

/* Subtracts the work for one entry from the budget. */
void merge_spend_budget(struct merge *merge, const struct wire_state_entry *entry);
/* Notes that merge_release_waiting has work at this time. */
void merge_note_due(struct merge *merge, uint64_t due_ms);
bool merge_is_validator(const struct merge *merge, uint64_t hash64);
/* Returns f + 1 for the smaller set of validators, so that one of the witnesses is honest. */
uint32_t merge_witnesses_needed(const struct merge *merge);

#endif
