/*
 * tables_pg - how the files that implement tables.h run their statements. Nobody else includes it.
 */
#ifndef APM2_ANTI_ENTROPY_TABLES_PG_H
#define APM2_ANTI_ENTROPY_TABLES_PG_H

#include "common/platform/db/db_console.h"
#include "services/anti-entropy/store/tables.h"

/* The columns of a result are the first members of struct table_row, in their order. */
struct table_rows tables_read(struct tables *tables, struct db_query query);
struct table_rows tables_change(struct tables *tables, struct db_query query);
void tables_write(struct tables *tables, struct db_query query);
#define TABLES_SQL(text, ...) DB_QUERY((&(struct db_statement){.sql = (text)}), __VA_ARGS__)

#endif
