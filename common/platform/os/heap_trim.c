#include "common/platform/os/heap_trim.h"

#include <malloc.h>

constexpr unsigned PAUSE_MS = 2000;
constexpr unsigned TURNS = 5;

void heap_trim_begin(struct heap_trim *trim)
{
    trim->n_left = TURNS;
}

void heap_trim_turn(struct heap_trim *trim, uint64_t now_ms)
{
    if (trim->n_left == 0 || now_ms < trim->next_ms)
        return;
    trim->n_left--;
    trim->next_ms = now_ms + PAUSE_MS;
    (void)malloc_trim(0);
}
