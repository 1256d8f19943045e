/*
 * names - the texts of a table's entries, each in about as many bytes as it has.
 *
 * Pure. The memory consists of lines, and a line is divided into equal cells for texts of about one
 * size. An empty line is free for any size again. So there are never more lines in use than texts,
 * and a store with one line for each slot of its table cannot become full. A text never moves.
 * Where it stands is no part of the state.
 */
#ifndef APM2_AUTHORITY_NAMES_H
#define APM2_AUTHORITY_NAMES_H

#include "common/pure/base/ring.h"

#define NAMES_CELLS_MAX 32u

struct names {
    uint8_t *bytes;          /* the lines */
    uint32_t *used;          /* by line: a bit for each cell; all zero at init */
    struct ring_link *links; /* by line */
    uint32_t line_size;
    uint32_t n_touched;                       /* lines ever in use */
    uint32_t first_open[NAMES_CELLS_MAX + 1]; /* lines with a free cell, by cells; 0: empty ones */
};

/* After the pointers and `line_size` are set. */
void names_init(struct names *names);

/* Stores the parts one behind the other: 1 to `line_size` bytes (MUST). Returns their offset in
 * `bytes`. */
uint32_t names_add(struct names *names, const struct span *parts, size_t n_parts);
/* `size` is that of all its parts. */
void names_remove(struct names *names, uint32_t offset, uint32_t size);

static inline struct span names_span(const struct names *names, uint32_t offset, uint32_t size)
{
    return span_of(names->bytes + offset, size);
}

#endif
