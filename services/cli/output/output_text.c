#include "services/cli/output/output_text.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/base/one_line.h"
#include "services/cli/line/say.h"

constexpr unsigned FIELD_COLUMNS = 22;

void table_init(struct table *table, const char *const *headers, uint32_t n_columns)
{
    MUST(n_columns <= TABLE_COLUMNS_MAX);
    *table = (struct table){.n_columns = n_columns};
    for (uint32_t i = 0; i < n_columns; i++)
        table->headers[i] = headers[i];
}

void table_add(struct table *table, const char *const *cells)
{
    size_t size_max = table->size + (size_t)table->n_columns * CELL_BYTES_MAX;

    for (uint32_t i = 0; table->is_whole && i < table->n_columns; i++)
        size_max += strlen(cells[i]);
    if (size_max > table->capacity) {
        table->capacity = 2 * size_max;
        table->cells = mem_resize(table->cells, table->capacity);
    }
    for (uint32_t i = 0; i < table->n_columns; i++) {
        char *cell = table->cells + table->size;
        (void)snprintf(cell, table->is_whole ? strlen(cells[i]) + 1 : CELL_BYTES_MAX, "%s",
                       cells[i]);
        for (size_t end = strlen(cell); end > 0 && (cells[i][end] & 0xc0) == 0x80;)
            cell[--end] = 0; /* it was cut within a character */
        one_line_mask(cell, false);
        table->size += strlen(cell) + 1;
    }
    table->n_rows++;
}

static void print_cell(const struct table *table, uint32_t column, const char *cell)
{
    bool is_last = column + 1 == table->n_columns;

    (void)printf("%-*s%s", is_last ? 0 : table->widths[column], cell, is_last ? "\n" : "  ");
}

void table_print(struct table *table)
{
    const bool is_first = table->widths[0] == 0;
    const size_t n_cells = (size_t)table->n_rows * table->n_columns;
    const char *cell = table->cells;

    for (uint32_t i = 0; is_first && i < table->n_columns; i++)
        table->widths[i] = (int)strlen(table->headers[i]);
    for (size_t i = 0; i < n_cells; i++, cell += strlen(cell) + 1) {
        int *width = &table->widths[i % table->n_columns], n = (int)strlen(cell);
        *width = n > *width ? n : *width;
    }
    for (uint32_t i = 0; is_first && i < table->n_columns; i++)
        print_cell(table, i, table->headers[i]);
    cell = table->cells;
    for (size_t i = 0; i < n_cells; i++, cell += strlen(cell) + 1)
        print_cell(table, (uint32_t)(i % table->n_columns), cell);
    free(table->cells);
    table->cells = nullptr;
    table->n_rows = 0;
    table->size = table->capacity = 0;
}

void print_field(const char *name, const char *format, ...)
{
    char *line = nullptr;
    va_list args;
    va_start(args, format);
    int size = vasprintf(&line, format, args);
    va_end(args);
    MUST(size >= 0);
    char *both = mem_printf("%-*s%s", (int)FIELD_COLUMNS, name, line);
    one_line_mask(both, false);
    (void)printf("%s\n", both);
    free(both);
    free(line);
}

void print_wrapped(const char *name, const char *text)
{
    const size_t room = TEXT_COLUMNS - FIELD_COLUMNS;

    while (strlen(text) > room) {
        size_t size = room;
        while (size > 0 && text[size] != ' ')
            size--;
        if (size == 0)
            break; /* one long word */
        print_field(name, "%.*s", (int)size, text);
        text += size + 1;
        name = "";
    }
    print_field(name, "%s", text);
}

void print_health(const struct invocation *invocation, const char *name, const char *health)
{
    const char *colour = strcmp(health, "healthy") == 0    ? "\033[32m"
                         : strcmp(health, "degraded") == 0 ? "\033[33m"
                                                           : "\033[31m";
    bool has_colour = say_has_colour(invocation);
    char word[SCALAR_BYTES];

    (void)snprintf(word, sizeof(word), "%s", health);
    one_line_mask(word, false);
    (void)printf("%-*s%s%s%s\n", (int)FIELD_COLUMNS, name, has_colour ? colour : "", word,
                 has_colour ? "\033[0m" : "");
}
