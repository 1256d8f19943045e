#include "common/platform/os/timer_heap.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"

static bool is_before(const struct heap_timer *a, const struct heap_timer *b)
{
    return a->at_ms != b->at_ms ? a->at_ms < b->at_ms : a->order < b->order;
}

static void put(struct timer_heap *timers, struct heap_timer *timer, size_t place)
{
    timers->heap[place] = timer;
    timer->place = place;
}

/* Finds the timer's place, beginning at a free one. */
static void sift(struct timer_heap *timers, struct heap_timer *timer, size_t place)
{
    struct heap_timer **heap = timers->heap;

    for (; place > 1 && is_before(timer, heap[place / 2]); place /= 2)
        put(timers, heap[place / 2], place);
    for (size_t child = 2 * place; child <= timers->n; child = 2 * place) {
        if (child < timers->n && is_before(heap[child + 1], heap[child]))
            child++;
        if (!is_before(heap[child], timer))
            break;
        put(timers, heap[child], place);
        place = child;
    }
    put(timers, timer, place);
}

static void clear(struct timer_heap *timers, struct heap_timer *timer)
{
    if (timer->place == 0)
        return;
    struct heap_timer *last = timers->heap[timers->n--];
    if (last != timer)
        sift(timers, last, timer->place);
    timer->place = 0;
}

void timer_heap_set(struct timer_heap *timers, struct heap_timer *timer, uint64_t at_ms)
{
    clear(timers, timer);
    if (at_ms == CLOCK_NEVER)
        return;
    if (timers->n + 1 >= timers->capacity) {
        timers->capacity = 2 * timers->capacity + 16;
        timers->heap = mem_resize(timers->heap, timers->capacity * sizeof(struct heap_timer *));
    }
    timer->at_ms = at_ms;
    timer->order = ++timers->last_order;
    sift(timers, timer, ++timers->n);
}

void timer_heap_advance(struct timer_heap *timers, struct heap_timer *timer, uint64_t at_ms)
{
    if (timer->place == 0 || at_ms < timer->at_ms)
        timer_heap_set(timers, timer, at_ms);
}

uint64_t timer_heap_next_ms(const struct timer_heap *timers)
{
    return timers->n > 0 ? timers->heap[1]->at_ms : CLOCK_NEVER;
}

struct heap_timer *timer_heap_take(struct timer_heap *timers, uint64_t now_ms)
{
    if (timers->n == 0 || timers->heap[1]->at_ms > now_ms)
        return nullptr;
    struct heap_timer *timer = timers->heap[1];
    clear(timers, timer);
    return timer;
}

void timer_heap_release(struct timer_heap *timers)
{
    free(timers->heap);
    *timers = (struct timer_heap){.n = 0};
}
