/*
 * journal - the newest writes of a node, each durable with one sync of one file.
 *
 * The database gets them later (store_persist.c). At the next start the journal gives back what
 * the database may lack.
 *
 * The file is written in full when it is made: a disk syncs bytes that were there before the
 * quickest. Its two halves are used in turn, and one is written anew only when the database has
 * all that it holds. Each entry begins at a page of its own, so that a torn write harms no other.
 * journal_format.h has the layout, and journal_file.h says what becomes of a damaged file.
 *
 * A thread writes, one entry at a time, so that a slow disk does not hold up the loop. After a
 * failed write or sync the kernel may have dropped the pages: the journal then takes no more. The
 * same holds once its path no longer leads to it, somebody has changed its size or written over
 * it, or its report names a barrier.
 * Locked while it is open. Not for several threads.
 */
#ifndef APM2_JOURNAL_H
#define APM2_JOURNAL_H

#include "services/consensus/store/journal_file.h"

struct journal;

/* Creates the file if there is none. FENCED: another process has it open. */
[[nodiscard]] enum apm_err journal_open(const char *path, const struct journal_owner *owner,
                                        struct journal **ret_journal,
                                        struct error_detail *ret_detail);
void journal_close(struct journal **journal);

/* What the database may lack, oldest first: the newest entry among it, as nothing written later
 * says that it got there. Before the first write only; `ret_entry` borrows until then.
 * If the file had lost its label, further bytes follow what was written. */
bool journal_next(struct journal *journal, uint64_t *ret_number, struct span *ret_entry);

/* What was found when it was opened, and what was done about it. */
const struct journal_report *journal_report(const struct journal *journal);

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

/* Why it is dead. Only after journal_look has said so. */
const char *journal_loss(const struct journal *journal);

/* The database has all entries up to this one. */
void journal_settle(struct journal *journal, uint64_t number);

#endif
