/*
 * archive_scan - one file of an archive as a ledger_scan, so that verify_chain can walk it.
 *
 * Memory: the file's proofs of epochs, and a few MiB of blocks.
 */
#ifndef APM2_ARCHIVE_SCAN_H
#define APM2_ARCHIVE_SCAN_H

#include "common/platform/ledger/file/archive_list.h"
#include "common/platform/ledger/scan/ledger_scan.h"

struct archive_scan;

/* GENESIS: it is another cluster's. CORRUPT: it is damaged at its beginning, or holds other blocks
 * than its name says. The messages do not name the file. The caller closes it in any case. */
[[nodiscard]] enum apm_err archive_scan_open(const char *folder, const struct archive_file *file,
                                             const struct hash *chain,
                                             struct archive_scan **ret_scan,
                                             struct ledger_error *ret_error);
void archive_scan_close(struct archive_scan **scan);

/* The anchor before its first block, not verified. */
const struct anchor *archive_scan_from(const struct archive_scan *scan);
/* Gives blocks and proofs of epochs, and nothing else. */
struct ledger_scan *archive_scan_blocks(struct archive_scan *scan);
/* Reads what is left, and checks that the file ends as it should. */
[[nodiscard]] enum apm_err archive_scan_finish(struct archive_scan *scan,
                                               struct ledger_error *ret_error);

#endif
