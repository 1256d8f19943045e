/*
 * journal_file - opens, locks and reads the file of a journal.
 *
 * Only an intact file with its owner's label is written in place. Any other is replaced, in one
 * rename, by a new file with the entries that could be read. If the old file was damaged,
 * unreadable or foreign, it stays under another name. If that fails, or the disk refuses a read or
 * a write, the file stays as it is, and what could be read is still handed out.
 */
#ifndef APM2_JOURNAL_FILE_H
#define APM2_JOURNAL_FILE_H

#include <limits.h>

#include "common/platform/os/explain.h"
#include "services/consensus/store/journal_image.h"

struct journal_report {
    enum journal_finding finding;
    struct journal_owner other;  /* FOREIGN: whose it is */
    char aside[PATH_MAX];        /* where the old file is now; empty: it was not set aside */
    struct error_detail barrier; /* why the journal takes no writes; empty: it does */
};

struct journal_file {
    int fd;
    struct journal_image *image; /* scanned; the caller may free it early and set nullptr */
    struct journal_report report;
};

/* Creates the file if there is none. FENCED: another process has it open. */
[[nodiscard]] enum apm_err journal_file_open(const char *path, const struct journal_owner *owner,
                                             struct journal_file *ret_file,
                                             struct error_detail *ret_detail);
void journal_file_close(struct journal_file *file);

/* A file that was deleted, moved or cut short still takes writes, but no start would find them. */
bool journal_file_is_in_place(int fd, const char *path, size_t size);

#endif
