/*
 * ledger_dump - the ledger's rows as records of a file (ledger_file.h), and back. Backups and
 * archives share them.
 */
#ifndef APM2_LEDGER_DUMP_H
#define APM2_LEDGER_DUMP_H

#include "common/platform/keys/genesis.h"
#include "common/platform/ledger/file/ledger_file.h"
#include "common/platform/ledger/scan/ledger_scan.h"
#include "common/pure/ledger/replay.h"

/* The proofs of the epochs that begin on a block below `height`. */
[[nodiscard]] enum apm_err ledger_dump_epochs(struct ledger_writer *writer,
                                              const struct genesis *genesis,
                                              struct ledger_scan *scan, uint64_t height,
                                              struct ledger_error *ret_error);
/* Nothing is written for genesis. */
[[nodiscard]] enum apm_err ledger_dump_floor(struct ledger_writer *writer,
                                             const struct anchor *floor,
                                             struct ledger_error *ret_error);
[[nodiscard]] enum apm_err ledger_dump_block(struct ledger_writer *writer,
                                             const struct ledger_row *row,
                                             const struct ledger_segments *segments,
                                             struct ledger_error *ret_error);

/* Borrows from the record. */
struct dumped_block {
    struct ledger_row row;
    struct span ids;       /* of its bundles */
    uint64_t cited_height; /* whose state root its header names */
};

/* False: the record is malformed. */
[[nodiscard]] bool ledger_dump_read_block(const struct wire_backup_block *record,
                                          struct dumped_block *ret_block);
[[nodiscard]] bool ledger_dump_read_floor(const struct wire_backup_floor *record,
                                          struct anchor *ret_floor);

#endif
