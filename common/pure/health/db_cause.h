/*
 * db_cause - why a node cannot write to its database.
 *
 * The decision takes two inputs: the symptoms on the connections that do the work, and the sight of
 * a new connection that has asked the server. The services and `apm2 doctor` share it.
 */
#ifndef APM2_DB_CAUSE_H
#define APM2_DB_CAUSE_H

#include <stdint.h>

#define DB_STATE_BYTES 6u /* an SQLSTATE */
#define DB_CAUSE_BYTES 256u
#define DB_WAITS_MAX 16u

/* A session that has waited for less than this is merely busy. */
#define DB_WAIT_LEAST_MS 2000u

enum db_cause {
    DB_CAUSE_NONE,
    DB_CAUSE_REFUSES,
    DB_CAUSE_DENIES, /* the password, pg_hba.conf or a missing right */
    DB_CAUSE_CONNECTIONS,
    DB_CAUSE_READ_ONLY,
    DB_CAUSE_FULL,
    DB_CAUSE_STANDBY, /* this and the next two are what a statement waits for */
    DB_CAUSE_LOCK,
    DB_CAUSE_IO,
    DB_CAUSE_SILENT,
    DB_CAUSE_OLD_SESSION, /* the service's earlier session still holds its lock */
    DB_CAUSE_FOREIGN,     /* somebody else's database answers at the address */
    DB_CAUSE_REPLACED,    /* an empty one does, or an older copy */
    DB_CAUSE_INCOMPLETE,  /* a table, a view or a column was dropped */
    DB_CAUSE_FAILS,       /* any other error */
    DB_CAUSE_END,
};

/* A session of this node, as pg_stat_activity shows it. */
struct db_wait {
    uint64_t pid;
    uint64_t waited_ms;
    bool awaits_client;
    char type[24], event[48]; /* of the wait; "": it is running */
    uint64_t blocker_pid;     /* the first of `blockers` */
    char blockers[160];       /* the sessions that hold the lock for which it waits */
};

struct db_symptoms {
    enum db_cause known;        /* what a connection has found out by itself */
    bool is_slow;               /* an answer is overdue */
    bool has_timed_out;         /* the connection was given up for that */
    char state[DB_STATE_BYTES]; /* of the error with which statements fail; "": none */
    char detail[DB_CAUSE_BYTES];
};

/* Why an attempt to connect has failed. */
struct db_refusal {
    bool is_silent;
    char state[DB_STATE_BYTES]; /* "": no server has answered */
};

struct db_sight {
    bool is_connected;
    struct db_refusal refusal; /* otherwise */
    char message[DB_CAUSE_BYTES];
    bool is_standby, is_read_only;
    uint32_t n_waits;
    struct db_wait waits[DB_WAITS_MAX];
};

struct db_finding {
    enum db_cause cause;
    uint64_t pid; /* the session that an operator may end; 0: none */
    char detail[DB_CAUSE_BYTES];
};

/* `finding` holds the previous one of the same trouble, or zeros. */
void db_diagnose(const struct db_symptoms *symptoms, const struct db_sight *sight,
                 struct db_finding *finding);

/* STANDBY, LOCK or IO; NONE if the session runs, or waits for something else. */
struct db_finding db_wait_finding(const struct db_wait *wait);

#endif
