/*
 * history_source - where blocks below the floor come from: a backup, an archive or a peer.
 *
 * A source is not trusted. It hands out *pages*: backup_block records, each behind its size in four
 * bytes, big endian. Its functions block, and their messages do not name the source.
 */
#ifndef APM2_HISTORY_SOURCE_H
#define APM2_HISTORY_SOURCE_H

#include "common/platform/ledger/file/ledger_dump.h"
#include "common/platform/os/buf.h"

/* A page has up to RANGE_BLOCKS_MAX blocks and about this size, or one block of any size. */
#define HISTORY_PAGE_BYTES (512u * KIB)
#define HISTORY_PAGE_BYTES_MAX (LEDGER_FILE_RECORD_MAX + 2u * HISTORY_PAGE_BYTES)

/* False: the block is malformed, or does not fit. */
[[nodiscard]] bool history_page_add(struct buf *page, const struct wire_backup_block *block);
/* Takes the first block off the page. False: it is malformed. */
[[nodiscard]] bool history_page_take(struct span *page, struct dumped_block *ret_block);

struct history_source {
    void *context;
    /* Finds an anchor from which the source has all blocks up to `last`. NOT_FOUND. */
    enum apm_err (*begin)(void *context, uint64_t last, struct anchor *ret_from,
                          struct ledger_error *ret_error);
    /* Fills an empty page with blocks from `first` on, and none above `last`. `first` follows the
     * anchor or the last page, or an earlier page began there. */
    enum apm_err (*read)(void *context, uint64_t first, uint64_t last, struct buf *ret_page,
                         struct ledger_error *ret_error);
};

/* A backup, or the folder of an archive. Borrows both arguments. */
struct history_source history_files_open(const char *path, const struct hash *chain);
void history_files_close(struct history_source *source);

#endif
