/*
 * agenda - alarms in the order of their times; those with the same time in the order of setting.
 *
 * A binary heap. The alarms are members of the caller's structs. A zeroed agenda is empty, and a
 * zeroed alarm is not set.
 */
#ifndef APM2_LIBAPM2_AGENDA_H
#define APM2_LIBAPM2_AGENDA_H

#include <stddef.h>
#include <stdint.h>

struct alarm {
    uint64_t at_ms;
    uint64_t order;
    size_t place; /* in the heap, from 1; 0: not set */
};

struct agenda {
    struct alarm **heap;
    size_t n, capacity;
    uint64_t last_order;
};

/* Sets or moves the alarm. CLOCK_NEVER clears it. */
void agenda_set(struct agenda *agenda, struct alarm *alarm, uint64_t at_ms);
/* The same, unless it is set for that time or an earlier one. */
void agenda_advance(struct agenda *agenda, struct alarm *alarm, uint64_t at_ms);
/* CLOCK_NEVER: no alarm is set. */
uint64_t agenda_next_ms(const struct agenda *agenda);
/* Clears and returns the first alarm that is due. NULL: none is. */
struct alarm *agenda_take(struct agenda *agenda, uint64_t now_ms);
void agenda_release(struct agenda *agenda);

#endif
