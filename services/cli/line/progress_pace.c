#include "services/cli/line/progress_pace.h"

#include <stdio.h>
#include <string.h>

#define DIGITS "0123456789"

static bool differ_only_in_numbers(const char *a, const char *b)
{
    for (;; a++, b++) {
        a += strspn(a, DIGITS);
        b += strspn(b, DIGITS);
        if (*a != *b || *a == 0)
            return *a == *b;
    }
}

bool progress_pace_admits(struct progress_pace *pace, const char *line, uint64_t now_ms)
{
    const uint64_t pause_ms =
        strcmp(line, pace->line) == 0 ? PROGRESS_REPEAT_MS : PROGRESS_COUNT_MS;

    if (line[0] == 0 ||
        (differ_only_in_numbers(line, pace->line) && now_ms < pace->printed_ms + pause_ms))
        return false;
    (void)snprintf(pace->line, sizeof(pace->line), "%s", line);
    pace->printed_ms = now_ms;
    return true;
}
