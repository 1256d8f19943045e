/*
 * read_line - questions that wait, in the order in which they are answered.
 *
 * Pure. Groups take turns, and the askers of a group share its turns in the same way. So whoever
 * asks much waits long, and further keys in its group get it nothing. If the line is full, the last
 * in it has to go: one of whoever asks most.
 */
#ifndef APM2_READ_LINE_H
#define APM2_READ_LINE_H

#include "common/pure/base/ids.h"

#define READS_MAX 1024u

struct read;

struct read_line {
    uint64_t turn; /* that of the last one taken */
    uint32_t n;
    struct read_place {
        uint32_t group;
        uint64_t turn;
        struct read_ticket {
            struct key asker;
            uint64_t turn; /* within the group */
            struct read *read;
        } ticket;
    } places[READS_MAX + 1];
};

/* Returns the one that has no place in the line (any more), perhaps the new one; NULL: all have. */
struct read *read_line_put(struct read_line *line, uint32_t group, const struct key *asker,
                           struct read *read);

struct read *read_line_take(struct read_line *line, uint32_t place);

#endif
