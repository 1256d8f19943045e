#include "common/pure/base/fair_line.h"

#include <string.h>

#include "common/pure/base/must.h"

/* After the group's last place; within the group, after the asker's last ticket or with the first
 * that wait. */
static struct fair_line_place next_place(const struct fair_line *line, uint64_t group,
                                         const struct key *asker)
{
    struct fair_line_place next = {.group = group, .turn = line->turn + 1, .ticket.asker = *asker};
    bool is_first = true;

    for (uint32_t i = 0; i < line->n; i++) {
        const struct fair_line_place *place = &line->places[i];
        if (place->group != group)
            continue;
        if (place->turn >= next.turn)
            next.turn = place->turn + 1;
        if (is_first)
            next.ticket.turn = place->ticket.turn;
        if (key_eq(&place->ticket.asker, asker))
            next.ticket.turn = place->ticket.turn + 1;
        is_first = false;
    }
    return next;
}

/* The group's places stay where they are; the ticket in its last one moves forward among them. */
static void sort_ticket(struct fair_line *line, uint32_t at)
{
    const struct fair_line_place last = line->places[at];

    for (uint32_t i = at; i-- > 0;) {
        if (line->places[i].group != last.group)
            continue;
        if (line->places[i].ticket.turn <= last.ticket.turn)
            break;
        line->places[at].ticket = line->places[i].ticket;
        at = i;
    }
    line->places[at].ticket = last.ticket;
}

void *fair_line_put(struct fair_line *line, uint64_t group, const struct key *asker, void *item)
{
    struct fair_line_place next = next_place(line, group, asker);
    uint32_t at;

    next.ticket.item = item;
    for (at = line->n++; at > 0 && line->places[at - 1].turn > next.turn; at--)
        line->places[at] = line->places[at - 1];
    line->places[at] = next;
    sort_ticket(line, at);
    return line->n > FAIR_LINE_MAX ? line->places[--line->n].ticket.item : nullptr;
}

void *fair_line_take(struct fair_line *line, uint32_t place)
{
    MUST(place < line->n);
    struct fair_line_place taken = line->places[place];

    line->n--;
    memmove(&line->places[place], &line->places[place + 1],
            (line->n - place) * sizeof(line->places[0]));
    if (taken.turn > line->turn)
        line->turn = taken.turn;
    return taken.ticket.item;
}
