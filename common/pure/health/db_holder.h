/*
 * db_holder - what a service does about the session that holds its lock in the database.
 *
 * That is either a second process or the service's own earlier session, which outlives its client
 * while its commit hangs or a proxy keeps it open. The two cannot be told apart by a name or a
 * token, because a clone has those too. So they are told apart by use: a living service sends
 * something every few seconds, and the server ends a session that has been idle for
 * DB_IDLE_SESSION_MS.
 *
 * The lock only keeps a second process from disturbing a healthy first one. Safety rests on the
 * fence's epoch, whatever is decided here.
 */
#ifndef APM2_DB_HOLDER_H
#define APM2_DB_HOLDER_H

#include <stdint.h>

/* A service's connection is silent for at most one and a half times this. */
#define DB_PING_MS 5000u
#define DB_IDLE_SESSION_MS 30000u

struct db_holder {
    uint64_t pid;
    bool is_namesake;    /* it has our user and application_name */
    bool awaits_client;  /* otherwise it runs, or waits for a standby, a lock or a disk */
    bool is_idle;        /* it awaits a new request, and not the rest of one */
    uint64_t changed_us; /* when it last began or ended a request, by the server's clock */
    uint64_t silent_ms;  /* since then */
};

/* All zero at first. */
struct db_lock_wait {
    bool has_epoch;   /* this process has owned the database, and nobody has since */
    uint64_t own_pid; /* its last session that held the lock */
    uint64_t since_ms;
    struct db_holder last;
    uint32_t n_signs; /* of a living client */
};

enum db_holder_move {
    DB_HOLDER_AWAIT,
    DB_HOLDER_END,     /* it is ours, and no commit of it is under way */
    DB_HOLDER_IS_OTHER /* another process uses the database */
};

/* Once for each look at the holder. */
enum db_holder_move db_holder_judge(struct db_lock_wait *wait, const struct db_holder *holder,
                                    uint64_t now_ms);

#endif
