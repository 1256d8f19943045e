/*
 * timer_heap - timers in the order of their times; those with the same time in the order of
 * setting.
 *
 * Give the item a struct heap_timer and set it. Sleep until timer_heap_next_ms, and then take the
 * timers that are due. This is a binary heap that grows. A zeroed heap is empty, and a zeroed timer
 * is not set.
 */
#ifndef APM2_TIMER_HEAP_H
#define APM2_TIMER_HEAP_H

#include <stddef.h>
#include <stdint.h>

struct heap_timer {
    uint64_t at_ms;
    uint64_t order;
    size_t place; /* in the heap, from 1; 0: not set */
};

struct timer_heap {
    struct heap_timer **heap;
    size_t n, capacity;
    uint64_t last_order;
};

/* Sets or moves the timer. CLOCK_NEVER clears it. */
void timer_heap_set(struct timer_heap *timers, struct heap_timer *timer, uint64_t at_ms);
/* The same, unless it is set for that time or an earlier one. */
void timer_heap_advance(struct timer_heap *timers, struct heap_timer *timer, uint64_t at_ms);
/* CLOCK_NEVER: no timer is set. */
uint64_t timer_heap_next_ms(const struct timer_heap *timers);
/* Clears and returns the first timer that is due. nullptr: none is. */
struct heap_timer *timer_heap_take(struct timer_heap *timers, uint64_t now_ms);
void timer_heap_release(struct timer_heap *timers);

#endif
