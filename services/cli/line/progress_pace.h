/*
 * progress_pace - which lines of progress are worth a line of their own in a log.
 *
 * Pure. On a terminal each line replaces the last. Elsewhere all lines stay, so a command that
 * looks several times a second must not print each look.
 */
#ifndef APM2_CLI_PROGRESS_PACE_H
#define APM2_CLI_PROGRESS_PACE_H

#include "common/pure/base/ids.h"

#include "services/cli/ops/base/listener.h"
#define PROGRESS_COUNT_MS 2000u   /* between lines that differ only in their numbers */
#define PROGRESS_REPEAT_MS 10000u /* between equal lines */

/* All zero, nothing has been printed. */
struct progress_pace {
    char line[PROGRESS_LINE_BYTES];
    uint64_t printed_ms;
};

/* If the line is to be printed now, this remembers it and returns true. */
bool progress_pace_admits(struct progress_pace *pace, const char *line, uint64_t now_ms);

#endif
