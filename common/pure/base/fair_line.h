/*
 * fair_line - a bounded waiting line in which nobody gains by asking more.
 *
 * Put an item in with its group and its asker, and take the items out from place 0 on. Groups take
 * turns, and the askers of a group share its turns in the same way. So whoever asks much waits
 * long, and further keys in its group get it nothing. If the line is full, the last item has to go,
 * which belongs to whoever asks most.
 *
 * Pure. A zeroed line is empty. It borrows the items, and each call takes linear time.
 */
#ifndef APM2_FAIR_LINE_H
#define APM2_FAIR_LINE_H

#include "common/pure/base/ids.h"

#define FAIR_LINE_MAX 1024u

struct fair_line {
    uint64_t turn; /* that of the last one taken */
    uint32_t n;
    struct fair_line_place {
        uint64_t group;
        uint64_t turn;
        struct fair_line_ticket {
            struct key asker;
            uint64_t turn; /* within the group */
            void *item;
        } ticket;
    } places[FAIR_LINE_MAX + 1];
};

/* If the line was full, returns the item that has to go, perhaps the new one. Otherwise nullptr. */
void *fair_line_put(struct fair_line *line, uint64_t group, const struct key *asker, void *item);

void *fair_line_take(struct fair_line *line, uint32_t place);

static inline void *fair_line_at(const struct fair_line *line, uint32_t place)
{
    return line->places[place].ticket.item;
}

#endif
