/*
 * ledger_watch - whether the backup at a path is whole, signed and of this chain, and how old.
 *
 * The file is read once, a slice at a time, and again when it changes or a day has passed. It needs
 * no database, and so does not check the blocks against genesis: the export has done that.
 */
#ifndef APM2_LEDGER_WATCH_H
#define APM2_LEDGER_WATCH_H

#include <sys/stat.h>

#include "common/platform/ledger/file/ledger_file.h"

/* All zero: nothing has been looked at. */
struct ledger_watch {
    /* The last complete result. It stays while a newer file is being read. */
    uint64_t made_ms; /* wall clock; 0: there is no usable backup */
    struct ledger_source source;
    struct ledger_error error; /* why there is none; NOT_FOUND: there is no file */

    struct stat file;             /* that was read, or is being read */
    uint64_t due_ms;              /* when it is read again, though it has not changed */
    struct ledger_reader *reader; /* nullptr: no reading is under way */
};

/* Begins to read the file, unless it is the known one. True: that was begun. */
bool ledger_watch_look(struct ledger_watch *watch, const char *path, const struct hash *chain,
                       uint64_t now_ms);

/* Reads on, at least one record, until the end or until clock_mono_ms reaches `until_ms`. */
void ledger_watch_read(struct ledger_watch *watch, uint64_t until_ms);

bool ledger_watch_is_reading(const struct ledger_watch *watch);
void ledger_watch_release(struct ledger_watch *watch);

#endif
