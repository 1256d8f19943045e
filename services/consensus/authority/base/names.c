#include "services/consensus/authority/base/names.h"

#include "common/pure/base/must.h"

constexpr unsigned EMPTY = 0;

void names_init(struct names *names)
{
    for (uint32_t i = 0; i <= NAMES_CELLS_MAX; i++)
        names->first_open[i] = SLOT_NONE;
}

static uint32_t cells_for(const struct names *names, size_t size)
{
    MUST(size > 0 && size <= names->line_size);
    uint32_t n = names->line_size / (uint32_t)size;

    return n < NAMES_CELLS_MAX ? n : NAMES_CELLS_MAX;
}

static bool is_full(const struct names *names, uint32_t line, uint32_t n_cells)
{
    return names->used[line] == UINT32_MAX >> (32 - n_cells);
}

static uint32_t open_line(struct names *names, uint32_t n_cells)
{
    uint32_t line = names->first_open[EMPTY];

    if (line == SLOT_NONE)
        line = names->n_touched++;
    else
        ring_remove(names->links, &names->first_open[EMPTY], line);
    ring_append(names->links, &names->first_open[n_cells], line);
    return line;
}

static uint32_t take_cell(struct names *names, uint32_t n_cells)
{
    uint32_t line = names->first_open[n_cells];

    if (line == SLOT_NONE)
        line = open_line(names, n_cells);
    uint32_t cell = (uint32_t)__builtin_ctz(~names->used[line]);
    names->used[line] |= UINT32_C(1) << cell;
    if (is_full(names, line, n_cells))
        ring_remove(names->links, &names->first_open[n_cells], line);
    return line * names->line_size + cell * (names->line_size / n_cells);
}

uint32_t names_add(struct names *names, const struct span *parts, size_t n_parts)
{
    size_t size = 0;

    for (size_t i = 0; i < n_parts; i++)
        size += parts[i].size;
    uint32_t offset = take_cell(names, cells_for(names, size));
    uint8_t *at = names->bytes + offset;
    for (size_t i = 0; i < n_parts; i++) {
        if (parts[i].size > 0)
            memcpy(at, parts[i].data, parts[i].size);
        at += parts[i].size;
    }
    return offset;
}

void names_remove(struct names *names, uint32_t offset, uint32_t size)
{
    uint32_t n_cells = cells_for(names, size), line = offset / names->line_size;
    uint32_t bit = UINT32_C(1) << (offset % names->line_size / (names->line_size / n_cells));

    MUST((names->used[line] & bit) != 0);
    if (is_full(names, line, n_cells))
        ring_append(names->links, &names->first_open[n_cells], line);
    names->used[line] &= ~bit;
    if (names->used[line] != 0)
        return;
    ring_remove(names->links, &names->first_open[n_cells], line);
    ring_append(names->links, &names->first_open[EMPTY], line);
}
