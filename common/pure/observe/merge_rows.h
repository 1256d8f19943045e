/*
 * merge_rows - stores and drops entries, and updates what depends on them: usage, files and sizes.
 *
 * Pure; private to the merge, whose parts reach the map through these functions. Every stored entry
 * is charged to the share of the node that carried it. Entries in RANGE_VALUE, and those in
 * RANGE_KEPT that have a claim, are also charged to quotas: to the accounts of their claim once it
 * is confirmed, and otherwise to their signing key.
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
/* Prefetch hint: tells the map that the key will soon be read. */
void merge_expect(const struct merge *merge, const struct entry_key *key);
/* Adds to the `total` and the `count` of a row. The row is deleted when both are zero. */
void merge_count(const struct merge *merge, const struct entry_key *key, int64_t total,
                 int64_t count);

/* Writes an entry, and charges for it. To move an entry, store it at its new key before dropping
 * the old one, so that its file is not deleted. */
void merge_store(struct merge *merge, const struct entry_key *key,
                 const struct wire_state_entry *entry);
/* Like merge_store, for a caller that has already read the row. `old` is nullptr if there was
 * none. */
void merge_replace(struct merge *merge, const struct entry_key *key,
                   const struct wire_state_entry *entry, const struct wire_state_entry *old);
/* Deletes an entry, and refunds its charge. */
void merge_drop(struct merge *merge, struct span key, const struct wire_state_entry *entry);
/* Writes the collected changes of usage to the map. Every public function of the merge ends with
 * it. */
void merge_write_charges(struct merge *merge);
/* Adds the usage in a row of RANGE_CLAIM to the claim's accounts. If the claim is unconfirmed or
 * has no accounts, the usage goes to its signing key. A `sign` of -1 subtracts instead. */
void merge_charge_claim(const struct merge *merge, const struct wire_state_entry *claim_row,
                        bool is_confirmed, int64_t sign);

/* Builds the key of the row in RANGE_SIZE that counts the rows of this set or counter. Returns
 * false if the row at `key` is not counted. */
bool merge_size_key(const struct merge *merge, struct span key,
                    const struct wire_state_entry *entry, struct entry_key *ret_key);
/* Puts a write that has had no effect on the late list. */
void merge_list_late(struct merge *merge, struct wire_state_entry entry);
/* Like merge_list_late, with one of the reasons in entry.h. It omits files and long values, because
 * the list counts against no quota. */
void merge_list_lost(struct merge *merge, struct wire_state_entry entry, const char *reason);
/* Stores a file with a temporary reference. To release that, the caller subtracts 1 from the
 * `count` of `ret_key` with merge_count. */
void merge_pin_file(const struct merge *merge, struct span digest, struct span file,
                    struct entry_key *ret_key);

/* Subtracts the work for one entry from the budget. */
void merge_spend_budget(struct merge *merge, const struct wire_state_entry *entry);
/* Notes that merge_release_waiting has work at this time. */
void merge_note_due(struct merge *merge, uint64_t due_ms);
bool merge_is_validator(const struct merge *merge, uint64_t hash64);
/* Returns f + 1, where f is that of the smaller of the two lists in `validators`. */
uint32_t merge_witnesses_needed(const struct merge *merge);

#endif
