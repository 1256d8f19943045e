/*
 * import_progress - tells how far an import has come: at each step on a terminal, and every ten
 * seconds in a log.
 */
#ifndef APM2_IMPORT_PROGRESS_H
#define APM2_IMPORT_PROGRESS_H

#include "services/cli/line/say.h"

struct import_progress {
    uint64_t next_line_ms; /* for a log; UINT64_MAX: never */
};

struct import_progress import_progress_begin(const struct invocation *invocation);
/* `what` completes the line, as in "400 of 900 keys copied". */
void import_progress_show(struct import_progress *progress, size_t n_done, size_t n_all,
                          const char *what);
/* Clears the terminal's line for other output. */
void import_progress_clear(void);

#endif
