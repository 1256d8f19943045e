/*
 * server - a host's simulated PostgreSQL: a process with a job for each session.
 *
 * Each group of tables has one transaction at a time. libpq.c is the other end of a session.
 */
#ifndef APM2_WHOLE_SERVER_H
#define APM2_WHOLE_SERVER_H

#include <libpq-fe.h>

#include "tests/whole/database/sql.h"
#include "tests/whole/system/descriptor.h"

#define SERVER_PID 7
#define AMPLE_ROOM (UINT64_MAX / 2)

enum table_group { GROUP_LEDGER, GROUP_FEEDS, GROUP_MERGED, GROUPS };

struct server {
    struct tables *tables;
    struct process *process;
    uint64_t down_until_us, slow_until_us;
    uint32_t slow_us;
    uint64_t room_bytes;    /* for new rows and the reserve */
    bool has_refused;       /* a row for lack of that room, since its operator last looked */
    uint64_t highest_floor; /* that any of its databases has had */
    uint32_t n_wipes;
    struct backend *owners[GROUPS];
    const struct backend *lock_owners[2]; /* of consensus and of anti-entropy */
    struct undo *unsynced;                /* of asynchronous commits, which a crash loses */

    FILE *recording; /* into `recorded`; or NULL */
    char *recorded;
    size_t recorded_size;
    bool has_news; /* it got a statement that no server of any seed had got before */
};

/* A packet to the server has a list of these as its tag. */
struct sql_request {
    struct sql_request *next;
    enum sql_request_kind { REQUEST_STATEMENT, REQUEST_PREPARE, REQUEST_SYNC } kind;
    char *text;
    struct tuple params;
    bool wants_text;
};

/* A packet from the server has a list of these, one for each request. */
struct pg_result {
    struct pg_result *next;
    ExecStatusType status;
    bool is_in_transaction; /* the session, after this request */
    struct sql_result sql;
    char tag[24], n_changed[24];
};

struct server *server_of(const struct host *host);
/* Stops the server, and gives it an empty database. */
void server_wipe(struct server *server);
/* Keeps the statements from now on, and appends them to the file if there is a new one. */
void server_begin_recording(struct server *server);
void servers_save_recordings(FILE *file);
/* The bytes of the node's reserve. */
uint64_t server_reserved(const struct server *server);
void server_crash(struct server *server);
/* The rows, or NULL while a transaction is open. */
const struct tables *server_committed(struct server *server);
/* The same for the tables of anti-entropy. */
const struct tables *server_observations(struct server *server);
/* To the server of this host. NULL: it is down. */
struct descriptor *server_connect(void);

#endif
