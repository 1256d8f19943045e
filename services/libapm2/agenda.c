#include "services/libapm2/agenda.h"

#include <stdbool.h>
#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"

static bool is_before(const struct alarm *a, const struct alarm *b)
{
    return a->at_ms != b->at_ms ? a->at_ms < b->at_ms : a->order < b->order;
}

static void put(struct agenda *agenda, struct alarm *alarm, size_t place)
{
    agenda->heap[place] = alarm;
    alarm->place = place;
}

/* Finds the alarm's place, beginning at a free one. */
static void sift(struct agenda *agenda, struct alarm *alarm, size_t place)
{
    struct alarm **heap = agenda->heap;

    for (; place > 1 && is_before(alarm, heap[place / 2]); place /= 2)
        put(agenda, heap[place / 2], place);
    for (size_t child = 2 * place; child <= agenda->n; child = 2 * place) {
        if (child < agenda->n && is_before(heap[child + 1], heap[child]))
            child++;
        if (!is_before(heap[child], alarm))
            break;
        put(agenda, heap[child], place);
        place = child;
    }
    put(agenda, alarm, place);
}

static void clear(struct agenda *agenda, struct alarm *alarm)
{
    if (alarm->place == 0)
        return;
    struct alarm *last = agenda->heap[agenda->n--];
    if (last != alarm)
        sift(agenda, last, alarm->place);
    alarm->place = 0;
}

void agenda_set(struct agenda *agenda, struct alarm *alarm, uint64_t at_ms)
{
    clear(agenda, alarm);
    if (at_ms == CLOCK_NEVER)
        return;
    if (agenda->n + 1 >= agenda->capacity) {
        agenda->capacity = 2 * agenda->capacity + 16;
        agenda->heap = mem_resize(agenda->heap, agenda->capacity * sizeof(struct alarm *));
    }
    alarm->at_ms = at_ms;
    alarm->order = ++agenda->last_order;
    sift(agenda, alarm, ++agenda->n);
}

void agenda_advance(struct agenda *agenda, struct alarm *alarm, uint64_t at_ms)
{
    if (alarm->place == 0 || at_ms < alarm->at_ms)
        agenda_set(agenda, alarm, at_ms);
}

uint64_t agenda_next_ms(const struct agenda *agenda)
{
    return agenda->n > 0 ? agenda->heap[1]->at_ms : CLOCK_NEVER;
}

struct alarm *agenda_take(struct agenda *agenda, uint64_t now_ms)
{
    if (agenda->n == 0 || agenda->heap[1]->at_ms > now_ms)
        return NULL;
    struct alarm *alarm = agenda->heap[1];
    clear(agenda, alarm);
    return alarm;
}

void agenda_release(struct agenda *agenda)
{
    free(agenda->heap);
    *agenda = (struct agenda){.n = 0};
}
