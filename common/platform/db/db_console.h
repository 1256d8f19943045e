/*
 * db_console - a database connection for the command line: it waits for each answer, but
 * never for ever.
 *
 * When time is up, a second connection asks for whom the first one waits, and the text of the
 * error names that session. If the server is not working on the statement at all, the connection
 * counts as lost, however patient the caller is. Blocks: services use db.h. Results are libpq's,
 * and the caller's to clear.
 */
#ifndef APM2_DB_CONSOLE_H
#define APM2_DB_CONSOLE_H

#include <libpq-fe.h>
#include <stdint.h>

#include "common/platform/db/db.h"
#include "common/platform/os/explain.h"

#define DB_CONSOLE_PATIENCE_MS 60000u

struct db_console_setup {
    const char *conninfo;
    const char *program;  /* how operators see the session, as in "apm2-migrate" */
    const char *owned_by; /* root connects as the owner of this folder, whom the database knows
                           * as its own; NULL: as who we are */
    uint64_t timeout_ms;  /* for connecting and for each answer; 0: DB_CONSOLE_PATIENCE_MS */
    uint64_t deadline_ms; /* of everything together (clock.h); 0: none */
    bool is_patient;      /* a statement that the server works on may take longer */
    bool needs_primary;   /* otherwise a read-only server will do if no host accepts writes */
    struct db_refusal *refusal; /* gets why db_console_open has failed; may be NULL */
};

struct db_console;

/* DB_UNREACHABLE with the reason. */
[[nodiscard]] enum apm_err db_console_open(const struct db_console_setup *setup,
                                           struct db_console **ret_console,
                                           struct error_detail *ret_detail);
/* Replaces `*console`, which may be NULL, with a new session. If the server's disk is too full for
 * that, the old session is kept. Fails as db_console_open, and then leaves NULL. */
[[nodiscard]] enum apm_err db_console_reopen(const struct db_console_setup *setup,
                                             struct db_console **console,
                                             struct error_detail *ret_detail);
/* Rolls back, and makes the session like a new one. Closes it if that fails. NULL is fine. */
void db_console_reset(struct db_console **console);
void db_console_close(struct db_console **console);

/* False: a connection pooler stands between, with which the services do not work. */
bool db_console_is_direct(struct db_console *console);

/* Any number of statements of one text; the last one's result, or that of the one that failed.
 * NULL when time was up: see db_console_error. */
PGresult *db_console_run(struct db_console *console, const char *sql);

struct db_console_call {
    const char *sql;
    int n;
    const char *const *values;
    const int *lengths; /* NULL: they are text */
    const int *formats;
};

/* One statement with parameters, its result in binary. */
PGresult *db_console_call(struct db_console *console, const struct db_console_call *call);

/* Like db_console_run, for statements whose result is not needed. Fails as db_console_error. */
[[nodiscard]] enum apm_err db_console_do(struct db_console *console, const char *sql,
                                         struct error_detail *ret_detail);
/* One statement, which need not be prepared. `ret_rows` may be NULL; otherwise the caller reads
 * them as those of db.h and frees them. Fails as db_console_error. */
[[nodiscard]] enum apm_err db_console_query(struct db_console *console,
                                            const struct db_query *query, struct db_rows **ret_rows,
                                            struct error_detail *ret_detail);
void db_console_free_rows(struct db_rows **rows);
/* DB_FAILED also if the server rolled the transaction back instead. */
[[nodiscard]] enum apm_err db_console_commit(struct db_console *console,
                                             struct error_detail *ret_detail);

/* What the session was doing when time was last up; all zero if that is not known. */
const struct db_wait *db_console_last_wait(const struct db_console *console);

/* Why the last one failed: TIMED_OUT (also if somebody cancelled it), DENIED, NO_SPACE, DB_DAMAGED,
 * DB_UNREACHABLE (also if the server ended the session) or DB_FAILED. */
enum apm_err db_console_error(const struct db_console *console, const PGresult *result,
                              struct error_detail *ret_detail);

/* False also if the query fails. */
bool db_console_is_true(struct db_console *console, const char *sql);

#endif
