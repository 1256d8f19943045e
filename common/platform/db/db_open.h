/*
 * db_open - the one place where connections to PostgreSQL are made, for services and commands.
 *
 * Every session gets the same start: the primary of a host list, durable commits, and none of the
 * time-outs that a site may have set for the role or the database. Our callers bound their own
 * waiting. The work happens on a thread, because even libpq's non-blocking functions wait while
 * they look up names and read files, and never move on from a host that is silent.
 */
#ifndef APM2_DB_OPEN_H
#define APM2_DB_OPEN_H

#include <libpq-fe.h>

#include "common/platform/db/db.h"

/* How long one host of a list may stay silent before the next one is tried. */
#define DB_OPEN_HOST_S 3u

struct db_target {
    const char *conninfo;
    const char *name;     /* by which operators find the session */
    const char *encoding; /* of the text that it exchanges; NULL: the server's */
    uint64_t host_timeout_s;
    bool accepts_read_only; /* if no host accepts writes */
    bool is_trial;          /* the connection will not be used, so it sends no statement */
    bool wants_refusal;     /* a failure is followed by a second attempt, for db_open_refusal */
};

struct db_open;

/* Copies the target's conninfo and name. NULL: the process has no thread or descriptor left. */
struct db_open *db_open_start(const struct db_target *target);
#define DB_OPEN_NO_THREAD                                                                          \
    "no thread for connecting: the process is at its limit of threads or descriptors"

/* Readable once it is done. */
int db_open_fd(const struct db_open *open);
bool db_open_is_done(const struct db_open *open);

/* Only once it is done. CONFIG: the connection string has a flaw. NO_SPACE: the server's disk is
 * too full for a new session. DB_UNREACHABLE: anything else. The detail never holds a password. */
[[nodiscard]] enum apm_err db_open_take(struct db_open *open, PGconn **ret_conn,
                                        char ret_detail[DB_DETAIL_MAX]);

/* Only once it is done and has failed. */
struct db_refusal db_open_refusal(const struct db_open *open);

/* The statements with which every session starts. */
const char *db_open_session_sql(const PGconn *conn);

/* At any time. NULL is fine. */
void db_open_end(struct db_open **open);

#endif
