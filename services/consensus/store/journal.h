/*
 * journal - the newest writes of a node, each durable with one sync of one file.
 *
 * The database gets them later (store_persist.c). At the next start the journal gives back what
 * the database may lack.
 *
 * The file is written in full when it is made: a disk syncs bytes that were there before the
 * quickest. Its two halves are used in turn, and one is written anew only when the database has
 * all that it holds. Each entry names the one before by its checksum, so that what is left of an
 * earlier round is never taken for newer, and begins at a page of its own, so that a torn write
 * harms no other.
 *
 * A thread writes, one entry at a time, so that a slow disk does not hold up the loop. After a
 * failed write or sync the kernel may have dropped the pages: the journal then takes no more. The
 * same holds once its path no longer leads to it, somebody has changed its size or written over
 * it, or a part could not be read when it was opened.
 * Locked while it is open. Not for several threads.
 */
#ifndef APM2_JOURNAL_H
#define APM2_JOURNAL_H

#include "common/platform/os/explain.h"
#include "common/pure/base/ids.h"
#include "common/pure/base/limits.h"

/* The longest entry, less a page for what stands around it. */
#define JOURNAL_HALF_BYTES (8u * MIB)

struct journal;

/* What a journal's entries are bound to. */
struct hash journal_owner(const struct hash *chain, const char *node);

/* Creates the file if there is none, and gives it its size. Entries of another owner do not count.
 * FENCED: another process has it open. */
WARN_UNUSED enum apm_err journal_open(const char *path, const struct hash *owner,
                                      struct journal **ret_journal,
                                      struct error_detail *ret_detail);
void journal_close(struct journal **journal);

/* What the database may lack, oldest first: the newest entry among it, as nothing written later
 * says that it got there. Before the first write only; `ret_entry` borrows until then. */
bool journal_next(struct journal *journal, uint64_t *ret_number, struct span *ret_entry);

/* When it was opened, a part could not be read, or was not what had been written. What stood there
 * comes from the database and the other nodes. */
bool journal_is_damaged(const struct journal *journal);

/* Of this file on this machine since it was started: a copy has another one. */
struct hash journal_identity(const struct journal *journal);

/* Of the newest entry; 0: there is none. */
uint64_t journal_newest(const struct journal *journal);

/* Copies the parts and writes them, one behind the other, as one entry; `number` is above all
 * before. False: one is under way, or there is no room until the database has more, or the journal
 * takes no more. */
bool journal_write(struct journal *journal, uint64_t number, const struct span parts[],
                   uint32_t n_parts);

/* Readable when the write is done. */
int journal_fd(const struct journal *journal);

enum journal_state {
    JOURNAL_IDLE,
    JOURNAL_WRITING,
    JOURNAL_WRITTEN, /* told once */
    JOURNAL_DEAD,    /* nothing was promised, and nothing will be */
};

enum journal_state journal_look(struct journal *journal);

/* The database has all entries up to this one. */
void journal_settle(struct journal *journal, uint64_t number);

#endif
