/*
 * ledger_scan - reads one snapshot of the stored ledger from beginning to end, through the views.
 *
 * It blocks, so it is not for a service's loop. The spans of a row borrow from the scan until the
 * next row of that kind is asked for.
 */
#ifndef APM2_LEDGER_SCAN_H
#define APM2_LEDGER_SCAN_H

#include "common/platform/db/db_console.h"
#include "common/platform/ledger/base/ledger_error.h"
#include "common/platform/ledger/base/ledger_row.h"
#include "common/pure/ledger/anchor.h"

struct ledger_scan;

/* DB_UNREACHABLE, TIMED_OUT, DB_FAILED with the reason; the same from every function here. */
[[nodiscard]] enum apm_err ledger_scan_open(const struct db_console_setup *setup,
                                            struct ledger_scan **ret_scan,
                                            struct ledger_error *ret_error);
/* On the caller's connection and in its transaction: one at a time. */
struct ledger_scan *ledger_scan_on(struct db_console *console);
/* Blocks and proofs of epochs from elsewhere than a database. */
struct ledger_feed {
    void *context;
    uint64_t tip;
    /* As ledger_scan_next_block and ledger_scan_look_ahead. */
    enum apm_err (*next_block)(void *context, struct ledger_row *ret_row,
                               struct ledger_error *ret_error);
    bool (*look_ahead)(const void *context, uint32_t i, struct ledger_row *ret_row);
    struct span (*epoch_after)(const void *context, uint64_t epoch); /* empty: there is none */
};
/* Such a scan has no other rows, and only goes forward. */
struct ledger_scan *ledger_scan_of(const struct ledger_feed *feed);
void ledger_scan_close(struct ledger_scan **scan);

/* Any other query, in the scan's snapshot. The caller frees the rows. */
[[nodiscard]] enum apm_err ledger_scan_ask(struct ledger_scan *scan, struct db_query query,
                                           struct db_rows **ret_rows,
                                           struct ledger_error *ret_error);

/* As ledger_floor_of. A database from before the floor's migration has floor 0 and no base. */
[[nodiscard]] enum apm_err ledger_scan_floor(struct ledger_scan *scan, struct anchor *ret_floor,
                                             struct ledger_error *ret_error);
[[nodiscard]] enum apm_err ledger_scan_floor_height(struct ledger_scan *scan, uint64_t *ret_height,
                                                    struct ledger_error *ret_error);
/* One row for ledger_state_of, which the caller frees. NOT_FOUND. */
[[nodiscard]] enum apm_err ledger_scan_base(struct ledger_scan *scan, struct db_rows **ret_rows,
                                            struct ledger_error *ret_error);
/* 0: there is no base. */
[[nodiscard]] enum apm_err ledger_scan_base_height(struct ledger_scan *scan, uint64_t *ret_height,
                                                   struct ledger_error *ret_error);

/* Whether table `committed` has this block and state at the height. */
struct ledger_result {
    uint64_t height;
    struct hash block;
    struct hash state_root;
};
[[nodiscard]] enum apm_err ledger_scan_has_result(struct ledger_scan *scan,
                                                  const struct ledger_result *result,
                                                  bool *ret_is_there,
                                                  struct ledger_error *ret_error);

/* What stands at this height or below is left out: before segments and places are read. */
void ledger_scan_start_after(struct ledger_scan *scan, uint64_t height);

/* Upwards, dense or not as stored, and whatever the floor is. NOT_FOUND after the last. */
[[nodiscard]] enum apm_err ledger_scan_next_block(struct ledger_scan *scan,
                                                  struct ledger_row *ret_row,
                                                  struct ledger_error *ret_error);

/* The i-th row after that one, if it is here already. Borrows until a row is taken that was not. */
bool ledger_scan_look_ahead(const struct ledger_scan *scan, uint32_t i, struct ledger_row *ret_row);

/* All of segment_v1 by height and namespace: the next row, left where it is until
 * ledger_scan_take_segment. NOT_FOUND after the last. */
[[nodiscard]] enum apm_err ledger_scan_peek_segment(struct ledger_scan *scan,
                                                    struct ledger_segment_row *ret_row,
                                                    struct ledger_error *ret_error);
void ledger_scan_take_segment(struct ledger_scan *scan);

#define LEDGER_SCAN_SEGMENTS_MAX 64u

/* All of bundle_v1 by height and position, likewise. */
[[nodiscard]] enum apm_err ledger_scan_peek_place(struct ledger_scan *scan,
                                                  struct ledger_place *ret_place,
                                                  struct ledger_error *ret_error);
void ledger_scan_take_place(struct ledger_scan *scan);

/* Where bundle_v1 has the bundle; NOT_FOUND. */
[[nodiscard]] enum apm_err ledger_scan_find_place(struct ledger_scan *scan,
                                                  const struct hash *bundle,
                                                  struct ledger_place *ret_place,
                                                  struct ledger_error *ret_error);

/* Those of one height. */
[[nodiscard]] enum apm_err
ledger_scan_segments(struct ledger_scan *scan, uint64_t height,
                     struct ledger_segment_row ret_rows[LEDGER_SCAN_SEGMENTS_MAX], uint32_t *ret_n,
                     struct ledger_error *ret_error);

/* A height outside 1 to `tip` that segment_v1 or block_v1 has a row of. NOT_FOUND. */
[[nodiscard]] enum apm_err ledger_scan_stray_height(struct ledger_scan *scan, uint64_t tip,
                                                    uint64_t *ret_height, const char **ret_table,
                                                    struct ledger_error *ret_error);

/* The parent that the block of this height says it has; NOT_FOUND. */
[[nodiscard]] enum apm_err ledger_scan_parent_at(struct ledger_scan *scan, uint64_t height,
                                                 struct hash *ret_parent,
                                                 struct ledger_error *ret_error);

/* The newest block below `height` that a commit proof covers, or else the floor if that is below
 * `height`; 0: none. */
[[nodiscard]] enum apm_err ledger_scan_proven_below(struct ledger_scan *scan, uint64_t height,
                                                    uint64_t *ret_height,
                                                    struct ledger_error *ret_error);

/* Why the first epoch after this one may begin: an epoch_proof record. NOT_FOUND. */
[[nodiscard]] enum apm_err ledger_scan_epoch_after(struct ledger_scan *scan, uint64_t epoch,
                                                   uint8_t ret_proof[EPOCH_PROOF_BYTES_MAX],
                                                   size_t *ret_size,
                                                   struct ledger_error *ret_error);

/* The height up to which no block above the floor is missing. It reads a row of each. */
[[nodiscard]] enum apm_err ledger_scan_whole_height(struct ledger_scan *scan, uint64_t *ret_height,
                                                    struct ledger_error *ret_error);

/* The newest height, 0 when there is none. */
[[nodiscard]] enum apm_err ledger_scan_tip_height(struct ledger_scan *scan, uint64_t *ret_height,
                                                  struct ledger_error *ret_error);

#endif
