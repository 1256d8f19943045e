/*
 * ledger_measure - how large and how old stored blocks are. It blocks, and reads no body.
 */
#ifndef APM2_LEDGER_MEASURE_H
#define APM2_LEDGER_MEASURE_H

#include "common/platform/ledger/base/ledger_console.h"

/* What a row of block_v1 takes in PostgreSQL's files: its long columns as they are stored, and a
 * measured constant each for its other rows and index entries, and for those of each bundle.
 * The index of names is written later, so it is estimated at 8 bytes an event. An event has a byte
 * of `outcomes`, and about a hundred of the bundles. */
#define LEDGER_BLOCK_BYTES_SQL                                                                     \
    "(800 + coalesce(pg_column_size(proposal) + pg_column_size(bundles) + 170 * n_bundles, 0)"     \
    " + least(coalesce(n_bytes, 0) / 12, 8 * octet_length(outcomes))"                              \
    " + coalesce(pg_column_size(proof), 0) + pg_column_size(outcomes))::bigint"

/* The blocks above `after`, up to `last`. */
struct ledger_extent {
    uint64_t after;
    uint64_t last;
    uint64_t bytes;
};

/* Adds blocks to the extent until it ends at `last`, or has at least `bytes`. */
[[nodiscard]] enum apm_err ledger_measure_extend(struct db_console *console, uint64_t last,
                                                 uint64_t bytes, struct ledger_extent *extent,
                                                 struct ledger_error *ret_error);

/* A height above the floor whose block was made at or before `time_ms`, and after which none or
 * hardly any was; the floor if there is none. Times need not rise from block to block. */
[[nodiscard]] enum apm_err ledger_measure_age(struct db_console *console, uint64_t floor,
                                              uint64_t time_ms, uint64_t *ret_height,
                                              struct ledger_error *ret_error);

/* The size of the files of the blocks' tables and indexes, with their free room. */
[[nodiscard]] enum apm_err ledger_measure_files(struct db_console *console, uint64_t *ret_bytes,
                                                struct ledger_error *ret_error);

#endif
