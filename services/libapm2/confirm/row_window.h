/*
 * row_window - one page of a list in the order of its names.
 *
 * Validators send a table's rows in no particular order. The window sees them all, and keeps only
 * those that can still belong to its page, so its memory depends on its limit and not on the list.
 */
#ifndef APM2_LIBAPM2_ROW_WINDOW_H
#define APM2_LIBAPM2_ROW_WINDOW_H

#include "common/platform/os/buf.h"
#include "common/pure/read/row.h"
#include "services/libapm2/apm2_command.h"

struct row_window;

/* Uses `after`, `limit` and `scope`, and copies them. */
struct row_window *row_window_new(const struct apm2_window *options);
/* nullptr is fine. */
void row_window_free(struct row_window **window);

/* Forgets all rows, because the list is read again. */
void row_window_clear(struct row_window *window);
void row_window_take(struct row_window *window, const struct row *row);
/* Of the rows that it keeps. */
uint64_t row_window_bytes(const struct row_window *window);

/* Appends the page's rows to an open JSON array. */
void row_window_print_rows(struct row_window *window, struct buf *array);
/* Afterwards: appends the members "count", "skipped" and, if rows follow the page, "next". */
void row_window_print_position(const struct row_window *window, struct buf *object);

#endif
