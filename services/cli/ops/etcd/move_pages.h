/*
 * move_pages - reads the values of a list of keys with several requests under way, so that the
 * server prepares one page while the command takes in another. An export renews its leases so too.
 *
 * Each reader has a thread, but only one runs at a time: it holds a common lock, except between
 * move_pages_pause and move_pages_resume. The readers therefore share the move without other locks.
 */
#ifndef APM2_MOVE_PAGES_H
#define APM2_MOVE_PAGES_H

#include "services/cli/ops/base/error.h"

struct move_pages;

/* Positions in the list of keys. */
struct move_slice {
    size_t first, end;
};

/* Reads slices until move_pages_take has none. The error is the reader's own. */
typedef void move_pages_reader(const void *context, struct move_pages *pages,
                               struct command_error *ret_error);

/* Returns when all readers have ended, with the first error. */
void move_pages_read(size_t n_keys, move_pages_reader *reader, const void *context,
                     struct command_error *ret_error);

/* The next slice, of at most `n_wanted` keys. False: all are taken, or a reader has failed. */
bool move_pages_take(struct move_pages *pages, size_t n_wanted, struct move_slice *ret_slice);

/* They enclose a request that touches nothing of the move. With nullptr they do nothing. */
void move_pages_pause(struct move_pages *pages);
void move_pages_resume(struct move_pages *pages);

#endif
