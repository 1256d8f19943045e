/*
 * date - a time as text, in UTC. The argument counts milliseconds since 1970.
 */
#ifndef APM2_DATE_H
#define APM2_DATE_H

#include <stdint.h>

struct date_text {
    char text[32];
};

/* 2027-01-04T09:30:00Z */
struct date_text date_in_seconds(uint64_t time_ms);
/* 2027-01-04T09:30:00.250Z */
struct date_text date_in_milliseconds(uint64_t time_ms);

#endif
