/*
 * db_conn - what the files of one connection share; nobody else includes it.
 *
 * A connection goes WAITING -> CONNECTING -> SESSION -> UP and back to WAITING
 * when it is dropped. Dropping happens only at the end of db_ready, so that no
 * callback sees the connection vanish under it.
 */
#ifndef APM2_DB_CONN_H
#define APM2_DB_CONN_H

#include <libpq-fe.h>

#include "common/platform/db/db.h"
#include "common/pure/health/db_holder.h"

enum db_state {
    DB_WAITING,    /* for retry_at_ms */
    DB_CONNECTING, /* libpq's handshake */
    DB_SESSION,    /* our own: checks, fence, prepared statements */
    DB_UP,
    DB_STOPPED, /* a final error */
};

/* What the server's next answer belongs to. */
enum db_pending_kind {
    DB_ASKED_SETTINGS,
    DB_ASKED_VERSION,
    DB_ASKED_EPOCH,
    DB_ASKED_LOCK,
    DB_ASKED_MARK,
    DB_ASKED_PROMOTED,
    DB_ASKED_HOLDER,
    DB_ASKED_END,
    DB_ASKED_BUMP,
    DB_ASKED_PREPARE,
    DB_ASKED_STATEMENT,
    DB_ASKED_BEGIN,
    DB_ASKED_COMMIT,
    DB_ASKED_SYNC,
};

struct db_pending {
    enum db_pending_kind kind;
    bool is_answered; /* only the end marker of its results is still to come */
    db_done *done;
    void *context;
};

struct db {
    struct db_setup setup;
    char *conninfo, *node; /* its own: settings are replaced at a reload */
    enum db_state state;
    PGconn *conn;
    struct db_open *connecting; /* CONNECTING */
    bool wants_write;

    uint64_t now_ms;      /* of the latest db_ready */
    uint64_t retry_at_ms; /* WAITING */
    uint64_t up_since_ms; /* UP */
    uint64_t started_ms;  /* CONNECTING: when */
    uint64_t heard_ms;    /* the server's last sign of life; 0 = take the next db_ready's time */
    uint64_t backoff_ms;
    uint64_t random;

    uint32_t step;      /* SESSION: pipelines the server has answered */
    uint64_t epoch;     /* of the fence; 0 = not taken yet */
    uint64_t bumped;    /* the same while its transaction is under way */
    enum apm_err error; /* why it must be, or was, dropped */
    bool must_drop;
    bool commit_warned; /* the server warned while committing */
    bool is_heap_wide;  /* of the session's server process: see db_pipeline.c */
    char detail[DB_DETAIL_MAX];

    bool has_tables; /* db_session.c: this session has found the table of the fence */

    /* db_fence.c */
    uint64_t birth_us;                      /* unless the setup names a shared one */
    bool is_stranger, is_older, lacks_lock; /* what this session has found */
    uint64_t least[DB_MARKS_MAX];           /* of the marks that it has asked for */
    uint32_t n_marks_seen;
    struct db_lock_wait lock_wait;

    /* db_probe.c */
    char *probe_sql;
    uint64_t used_ms, committed_ms;
    bool is_suspect;             /* it was dropped, and has not finished a request since */
    uint64_t failed_ms;          /* when the server last refused a statement */
    bool keeps_failing;          /* it had refused another shortly before */
    struct db_symptoms symptoms; /* of the last drop */

    uint32_t first_pending;
    uint32_t n_pending;
    struct db_pending pending[DB_PENDING_MAX];
};

struct db_rows {
    const PGresult *result;
};

/* ---- db.c ---- */

/* Marks the connection to be dropped, with the reason. The first reason stands. */
void db_give_up(struct db *db, enum apm_err err, const char *detail);
/* The same, if the cause is known. */
void db_give_up_for(struct db *db, enum db_cause cause, enum apm_err err, const char *detail);
/* Why the server refused, in words that help. */
const char *db_reason(const PGresult *result);
void db_set_up(struct db *db);

/* ---- db_array.c ---- */

/* Parameters as libpq takes them. It points into itself, so it is not copied. */
struct db_bound {
    const char *values[DB_PARAMS_MAX];
    int lengths[DB_PARAMS_MAX];
    int formats[DB_PARAMS_MAX];
    uint64_t numbers[DB_PARAMS_MAX]; /* big endian */
};
void db_bind(const struct db_param *params, uint32_t n, struct db_bound *ret_bound);

/* ---- db_connect.c ---- */

void db_connect_start(struct db *db);
/* True: `conn` is there, its server ready for the session's statements. */
bool db_connect_step(struct db *db);
uint64_t db_connect_deadline_ms(const struct db *db);

/* ---- db_fence.c ---- */

/* Each of the two returns whether it has asked anything. If the second has, the answer ends the
 * session. */
bool db_fence_ask(struct db *db);
bool db_fence_ask_why(struct db *db);
/* Asks for the next epoch. */
void db_fence_take(struct db *db);
void db_fence_answer(struct db *db, enum db_pending_kind kind, const PGresult *result);
void db_fence_on_birth(struct db *db, uint64_t birth_us);
void db_fence_on_promoted(struct db *db, bool is_promoted);
void db_fence_find_empty(struct db *db);

/* ---- db_probe.c ---- */

/* Only while it is up and has nothing in flight. */
uint64_t db_probe_deadline_ms(const struct db *db);
void db_probe_turn(struct db *db);
/* A request has succeeded to its end. */
void db_probe_note_answered(struct db *db);
void db_probe_note_committed(struct db *db);
/* db_give_up for a statement that has failed. */
void db_probe_note_error(struct db *db, enum apm_err err, const PGresult *result);

/* ---- db_pipeline.c ---- */

void db_expect(struct db *db, enum db_pending_kind kind, db_done *done, void *context);
void db_take_answers(struct db *db);
/* Every pending callback gets DB_UNREACHABLE. */
void db_call_off(struct db *db);
void db_on_notice(void *context, const PGresult *notice);

/* ---- db_session.c ---- */

/* A statement of the session's start, with a parameter or NULL. Its result is text. */
void db_ask(struct db *db, enum db_pending_kind kind, const char *sql, const char *param);
bool db_is_text_at(const PGresult *result, int column, const char *text);
uint64_t db_number_at(const PGresult *result, int column);
void db_session_start(struct db *db);
void db_session_answer(struct db *db, enum db_pending_kind kind, const PGresult *result);
void db_session_step_done(struct db *db);

#endif
