/*
 * pg - a temporary PostgreSQL instance for tests, by way of pg.sh.
 *
 * One per test program; each test gets fresh databases in it. The creator has to destroy it,
 * or the server keeps running.
 */
#ifndef APM2_TESTS_PG_H
#define APM2_TESTS_PG_H

#include <check.h>
#include <stddef.h>

#include "tests/support/patience.h"

struct pg {
    char dir[64];
};

/* False when the machine has no PostgreSQL to offer. */
bool pg_create(struct pg *pg);
void pg_destroy(struct pg *pg);
/* Returns once new sessions get what ALTER SYSTEM has set. */
void pg_reload(const struct pg *pg);

/* Runs the tests beside an instance of their own. Returns the program's exit code: 77, which meson
 * counts as skipped, without PostgreSQL. */
int pg_run_suite(struct pg *pg, Suite *suite);

void pg_crash(const struct pg *pg);
void pg_start(const struct pg *pg);

/* The named database, empty. */
void pg_fresh_database(const struct pg *pg, const char *name);
void pg_conninfo(const struct pg *pg, const char *database, char *ret_conninfo, size_t size);

/* Runs SQL; ret_value (may be NULL) gets the first value of the first row. */
void pg_exec(const struct pg *pg, const char *database, const char *sql, char ret_value[256]);

/* The same, when that value is a number. */
long pg_number(const struct pg *pg, const char *database, const char *sql);

/* Ends the server's sessions of that name at once. */
void pg_end_sessions(const struct pg *pg, const char *application_name);

#endif
