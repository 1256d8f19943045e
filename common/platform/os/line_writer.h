/*
 * line_writer - appends to a file whose disk may hang, on a thread of its own.
 *
 * A caller waits until its line is written, so that a crash loses none. If that takes long, it goes
 * on, and later lines are kept in memory until the disk answers again or the memory is used up.
 * A writer lasts as long as its process.
 */
#ifndef APM2_LINE_WRITER_H
#define APM2_LINE_WRITER_H

#include "common/pure/base/ids.h"

struct line_writer;

/* nullptr: there is no thread for it. */
struct line_writer *line_writer_start(int fd);
/* False: the line is lost. */
bool line_writer_put(struct line_writer *writer, struct span line);

#endif
