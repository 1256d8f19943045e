/*
 * archive_step - verifies the blocks above the floor that go next, and sees to it that the archive
 * has them, if there is one.
 *
 * A new file is synced and read back from the disk. A file that is there already, after a crash or
 * because nodes share the folder, is verified instead. The folder is locked meanwhile, and never
 * created: a disk that is not mounted must not look like an empty archive.
 */
#ifndef APM2_ARCHIVE_STEP_H
#define APM2_ARCHIVE_STEP_H

#include "common/platform/ledger/prune/ledger_prune.h"
#include "common/platform/ledger/scan/ledger_scan.h"

struct archive_step {
    const struct ledger_prune *plan;
    const struct anchor *from;
    struct ledger_scan *blocks; /* nullptr: those of the database */
    uint64_t last;     /* the step ends here, or earlier where a file of the archive does */
    struct anchor *to; /* gets the anchor at its end */
    bool is_written;   /* it has added a file */
};

/* BUSY: another node is writing to the folder. */
[[nodiscard]] enum apm_err archive_step_take(struct archive_step *step,
                                             struct ledger_error *ret_error);

/* Fails if the folder cannot be written, or its newest file is another cluster's. Sets
 * `is_archived` and `hole` for the floor. */
[[nodiscard]] enum apm_err archive_step_look(const struct ledger_prune *plan,
                                             struct ledger_raised *raised,
                                             struct ledger_error *ret_error);

#endif
