/*
 * trace - a run's trace, its counts and its failure.
 */
#ifndef APM2_WHOLE_TRACE_H
#define APM2_WHOLE_TRACE_H

#include "common/pure/base/ids.h"
#include "common/pure/base/limits.h"
#include "common/pure/base/must.h"

#define PRINTF_LIKE(at) __attribute__((format(printf, at, (at) + 1)))
#define COUNTS_MAX 1024u

constexpr size_t COUNT_NAME_BYTES = 96;

struct failure {
    char place[64], promise[64], text[4096];
};

/* Shared between the program and the process of each run. */
struct totals {
    struct failure failure; /* of the last run */
    uint64_t simulated_us;
    struct count {
        char name[COUNT_NAME_BYTES];
        uint64_t n;
    } counts[COUNTS_MAX];
};

enum trace_level { TRACE_NOTHING, TRACE_EVENTS, TRACE_MESSAGES };

extern enum trace_level trace_level;

struct phrase {
    char text[1024];
};

/* Like printf. Single quotes become double quotes, so that JSON needs no backslashes. */
PRINTF_LIKE(1) struct phrase phrase(const char *format, ...);

void trace_begin(struct totals *totals);
/* One line, with the time and the host of the running job. */
PRINTF_LIKE(1) void trace(const char *format, ...);
/* For --counts, and for the lines "reach" of scripts. Returns the new count. */
uint64_t trace_count(const char *kind, const char *name);
/* Counts a moment that a script may have to reach, as "situation: NAME". */
void situation(const char *name, bool is_now);
/* `name` is "KIND: NAME". */
uint64_t totals_count(const struct totals *totals, const char *name);

/* These two end the run's process. */
[[noreturn]] PRINTF_LIKE(2) void violation(const char *promise, const char *format, ...);
[[noreturn]] void trace_pass(void);

#endif
