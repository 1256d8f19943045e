/*
 * archive_list - the files of an archive, by their names.
 *
 * An archive is a folder of files `blocks-FIRST-LAST.apm2` in the format of ledger_file.h. Each has
 * the anchor before its first block and the proofs of the epochs up to its last, so it can be
 * verified by itself against genesis. Other names in the folder are ignored.
 */
#ifndef APM2_ARCHIVE_LIST_H
#define APM2_ARCHIVE_LIST_H

#include <limits.h>
#include <stddef.h>
#include <stdint.h>

#include "common/platform/ledger/base/ledger_error.h"

struct archive_file {
    uint64_t first, last;
};

struct archive_path {
    char text[PATH_MAX];
};
struct archive_path archive_path_of(const char *folder, const struct archive_file *file);

/* All zero: empty. */
struct archive_list {
    size_t n;
    struct archive_file *files; /* by first block, then by last */
};

[[nodiscard]] enum apm_err archive_list_read(const char *folder, struct archive_list *ret_list,
                                             struct ledger_error *ret_error);
void archive_list_release(struct archive_list *list);

/* The height up to which every block is in some file. */
uint64_t archive_list_reach(const struct archive_list *list);

/* The highest run of blocks up to `last` that no file has. All zero: there is none. */
struct archive_file archive_list_hole(const struct archive_list *list, uint64_t last);
/* A file that has this block, or nullptr. */
const struct archive_file *archive_list_find(const struct archive_list *list, uint64_t height);

#endif
