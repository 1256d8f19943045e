/*
 * ledger_restore - replaces what a node's database has of the ledger, in one transaction.
 *
 * Only while the node's consensus writes no blocks, and never the safety record. Without
 * ledger_restore_commit all stays as it was. It blocks, so it is not for a service's loop.
 */
#ifndef APM2_LEDGER_RESTORE_H
#define APM2_LEDGER_RESTORE_H

#include "common/platform/ledger/scan/ledger_scan.h"
#include "common/pure/state/state_manifest.h"

struct ledger_restore;

/* BUSY: consensus is running. GENESIS: the database is another chain's. */
[[nodiscard]] enum apm_err ledger_restore_open(const struct db_console_setup *setup,
                                               const struct hash *chain,
                                               struct ledger_restore **ret_restore,
                                               struct ledger_error *ret_error);
/* For the running consensus itself, which holds this epoch of the fence. FENCED. */
[[nodiscard]] enum apm_err ledger_restore_join(const struct db_console_setup *setup, uint64_t fence,
                                               struct ledger_restore **ret_restore,
                                               struct ledger_error *ret_error);
/* In tables of its own, which are gone afterwards: to see whether a ledger holds, while consensus
 * runs. It cannot be committed. */
[[nodiscard]] enum apm_err ledger_restore_try(const struct db_console_setup *setup,
                                              struct ledger_restore **ret_restore,
                                              struct ledger_error *ret_error);
/* What is not committed is undone. */
void ledger_restore_close(struct ledger_restore **restore);

/* Sees what was changed so far; the caller closes it before the next call of another function. */
struct ledger_scan *ledger_restore_read(struct ledger_restore *restore);

/* Removes the proofs of all later epochs. */
[[nodiscard]] enum apm_err ledger_restore_cut_epochs(struct ledger_restore *restore, uint64_t epoch,
                                                     struct ledger_error *ret_error);
/* Removes all blocks above. */
[[nodiscard]] enum apm_err ledger_restore_cut(struct ledger_restore *restore, uint64_t height,
                                              struct ledger_error *ret_error);
/* Likewise, but the blocks stay, as ones that are not committed yet: consensus commits them again.
 */
[[nodiscard]] enum apm_err ledger_restore_reopen(struct ledger_restore *restore, uint64_t height,
                                                 struct ledger_error *ret_error);
/* Keeps what stands above, until ledger_restore_put_back; `ret_any`: whether there is something. */
[[nodiscard]] enum apm_err ledger_restore_set_aside(struct ledger_restore *restore, uint64_t height,
                                                    bool *ret_any, struct ledger_error *ret_error);
/* Where something else stands now, that stays. */
[[nodiscard]] enum apm_err ledger_restore_put_back(struct ledger_restore *restore,
                                                   struct ledger_error *ret_error);
/* Removes all blocks and the floor. */
[[nodiscard]] enum apm_err ledger_restore_clear(struct ledger_restore *restore,
                                                struct ledger_error *ret_error);

/* Removes the bodies above, committed or not. */
[[nodiscard]] enum apm_err ledger_restore_drop_bodies(struct ledger_restore *restore,
                                                      uint64_t height,
                                                      struct ledger_error *ret_error);
[[nodiscard]] enum apm_err ledger_restore_drop_base(struct ledger_restore *restore,
                                                    struct ledger_error *ret_error);

/* Makes this the floor: removes all rows up to it, and writes those that stand in for them. */
[[nodiscard]] enum apm_err ledger_restore_floor(struct ledger_restore *restore,
                                                const struct anchor *floor,
                                                struct ledger_error *ret_error);
/* Stores the anchor after this block. */
[[nodiscard]] enum apm_err ledger_restore_anchor(struct ledger_restore *restore,
                                                 const struct ledger_row *row,
                                                 const struct ledger *ledger,
                                                 struct ledger_error *ret_error);
/* All pieces of a state, and then the state as the base. Nothing is checked here. */
[[nodiscard]] enum apm_err ledger_restore_piece(struct ledger_restore *restore,
                                                const struct hash *id, uint32_t number,
                                                struct span piece, struct ledger_error *ret_error);
[[nodiscard]] enum apm_err ledger_restore_base(struct ledger_restore *restore,
                                               const struct state_manifest *manifest,
                                               struct span certificate, struct span debts,
                                               struct ledger_error *ret_error);

/* `ids`: of the block's bundles, one after the other. */
[[nodiscard]] enum apm_err ledger_restore_block(struct ledger_restore *restore,
                                                const struct ledger_row *row, struct span ids,
                                                struct ledger_error *ret_error);
void ledger_restore_segment(struct ledger_restore *restore, const struct ledger_segment_row *row);
/* In place of another one. */
[[nodiscard]] enum apm_err ledger_restore_epoch(struct ledger_restore *restore, uint64_t epoch,
                                                struct span proof, struct ledger_error *ret_error);
/* Follows the last block: writes the rows that still wait, and updates the planner's statistics. */
[[nodiscard]] enum apm_err ledger_restore_settle(struct ledger_restore *restore,
                                                 struct ledger_error *ret_error);
[[nodiscard]] enum apm_err ledger_restore_commit(struct ledger_restore *restore,
                                                 struct ledger_error *ret_error);

#endif
