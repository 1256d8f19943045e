/*
 * copy_note - what `apm2 ledger copy-backup` has achieved, for the metrics and `apm2 doctor`.
 *
 * The note is a small JSON file beside the backup, with ".copy" after its name. Everybody may read
 * it, so it holds neither the command nor anything that the command has printed.
 */
#ifndef APM2_COPY_NOTE_H
#define APM2_COPY_NOTE_H

#include "common/platform/conf/conf.h"
#include "common/platform/os/explain.h"
#include "common/pure/ledger/backup_copy.h"

struct copy_note {
    struct backup_copy copy;
    char failure[256]; /* why the last attempt has failed */
};

/* The caller frees it. */
char *copy_note_path(const struct conf *conf);

/* A note that is missing or damaged says that nothing was copied. One that exists shows that copies
 * are wanted, also to a service that has not reloaded its settings. */
struct copy_note copy_note_read(const struct conf *conf);

/* Removes the file if no copy is wanted. */
[[nodiscard]] enum apm_err copy_note_write(const struct conf *conf, const struct copy_note *note,
                                           struct error_detail *ret_detail);

#endif
