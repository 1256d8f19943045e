/*
 * output_text - answers for people: aligned tables and lists of names and values.
 *
 * A table is printed in one go by table_print, so that columns fit their content.
 * Cells are cut at CELL_BYTES_MAX. Cells and fields may come from a file or from another node, so
 * their control characters are masked.
 */
#ifndef APM2_CLI_OUTPUT_TEXT_H
#define APM2_CLI_OUTPUT_TEXT_H

#include <jansson.h>

#include "services/cli/line/command.h"
#include "services/cli/ops/base/phrases.h"

#define TABLE_COLUMNS_MAX 14u
#define CELL_BYTES_MAX 80u

struct table {
    uint32_t n_columns;
    uint32_t n_rows;
    bool is_whole; /* cells are not cut at CELL_BYTES_MAX */
    const char *headers[TABLE_COLUMNS_MAX];
    char *cells;                   /* row by row, each ending with a zero byte */
    size_t size, capacity;         /* of `cells` */
    int widths[TABLE_COLUMNS_MAX]; /* of what was printed */
};

/* Headers are given in upper case: the words below them are not (grep "leader"). */
void table_init(struct table *table, const char *const *headers, uint32_t n_columns);
/* One row: as many texts as columns. */
void table_add(struct table *table, const char *const *cells);
/* Prints and releases. Rows that are added later are printed under the same headers. */
void table_print(struct table *table);

#define TEXT_COLUMNS 80u

/* "name   text", broken between words so that it fits TEXT_COLUMNS. */
void print_wrapped(const char *name, const char *text);

/* A health word, in colour where there is a terminal. */
void print_health(const struct invocation *invocation, const char *name, const char *health);

/* "name   value" */
void print_field(const char *name, const char *format, ...) __attribute__((format(printf, 2, 3)));

#endif
