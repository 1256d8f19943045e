/*
 * tables_pg - the keeper's tables in PostgreSQL (schemas/sql/0016_observations.sql).
 */
#ifndef APM2_SERVE_TABLES_PG_H
#define APM2_SERVE_TABLES_PG_H

#include "common/platform/db/db_console.h"
#include "services/anti-entropy/keeper/tables.h"

/* Never NULL: tables that could not connect have failed. */
struct tables *tables_open(const struct db_console_setup *setup, const uint64_t *fence);
void tables_close(struct tables **tables);
void tables_fail(struct tables *tables, const char *why);
const char *tables_detail(const struct tables *tables);
/* Outside a transaction. Does nothing if another user owns the tables. */
void tables_vacuum(struct tables *tables);

/* The columns of a result are the first members of struct table_row, in their order. */
struct table_rows tables_read(struct tables *tables, struct db_query query);
struct table_rows tables_change(struct tables *tables, struct db_query query);
void tables_write(struct tables *tables, struct db_query query);
#define TABLES_SQL(text, ...) DB_QUERY((&(struct db_statement){.sql = (text)}), __VA_ARGS__)

#endif
