/*
 * clock - monotonic, wall and CPU time. Deadlines use the monotonic clock.
 */
#ifndef APM2_CLOCK_H
#define APM2_CLOCK_H

#include <stdint.h>

/* No deadline: later than any time. */
#define CLOCK_NEVER UINT64_MAX

uint64_t clock_mono_ms(void);
uint64_t clock_mono_us(void);

/* Monotonic, and goes on while the machine is suspended. */
uint64_t clock_boot_ms(void);

/* Since 1970-01-01 UTC. */
uint64_t clock_wall_ms(void);
uint64_t clock_wall_us(void);

/* Blocks the thread, so it is for commands and not for an event loop. A signal ends it early. */
void clock_sleep_ms(uint64_t duration_ms);
#endif
