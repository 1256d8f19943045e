#include "common/platform/os/date.h"

#include <stdio.h>
#include <string.h>
#include <time.h>

#include "common/pure/base/must.h"

struct date_text date_in_seconds(uint64_t time_ms)
{
    struct date_text date;
    struct tm utc;

    /* The year of the largest time has nine digits. */
    MUST(gmtime_r(&(time_t){(time_t)(time_ms / 1000)}, &utc) != nullptr &&
         strftime(date.text, sizeof(date.text), "%Y-%m-%dT%H:%M:%SZ", &utc) > 0);
    return date;
}

struct date_text date_in_milliseconds(uint64_t time_ms)
{
    struct date_text date = date_in_seconds(time_ms);

    (void)snprintf(strchr(date.text, 'Z'), sizeof(".000Z"), ".%03uZ", (unsigned)(time_ms % 1000));
    return date;
}
