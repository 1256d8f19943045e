/*
 * session - a program's view of an engine: its settings, calls and leases.
 *
 * Guarded by the engine's mutex. Calls, leases and releases refer to their session, so its memory
 * outlives apm2_session_close.
 */
#ifndef APM2_LIBAPM2_SESSION_H
#define APM2_LIBAPM2_SESSION_H

#include "services/libapm2/engine/engine.h"

struct apm2_session {
    struct engine *engine;
    uint32_t n_references;
    bool is_closed;
    char space[ID_BYTES_MAX + 1];
    uint64_t ttl_ms;
    bool extends_later; /* apm2_session_extend_later */
    uint64_t least_ms;  /* apm2_session_hold_at_least */
    enum apm2_reads reads;

    struct list calls;    /* under way */
    struct list finished; /* calls that apm2_session_next has not returned */
    struct list helds;    /* that were handed over */
    struct list watches;  /* that have not ended */
    struct list leases;   /* its own, which keep the others */
    uint64_t last_lease_number;
    uint32_t n_releasing;    /* releases that have not failed yet */
    pthread_cond_t released; /* the last of them has ended */

    int fd; /* -1: nobody has asked for it */
    bool is_readable;
    bool has_news;
};

/* Not locked: locks, unless it returns false because the session is inherited or closed. */
bool session_enter(struct apm2_session *session, struct apm2_error_detail *ret_detail);

struct apm2_session *session_ref(struct apm2_session *session);
void session_unref(struct apm2_session *session);

/* The object with the session's namespace, unless it names one or a bundle, which has its own.
 * nullptr: the text stays as it is, and whoever reads it says what is wrong with it. */
char *session_with_namespace(const struct apm2_session *session, const char *text);

/* As apm2_event_new, in the session's namespace unless the event names one. */
bool session_event_new(const struct apm2_session *session, const char *json,
                       struct apm2_event **ret_event, struct apm2_error_detail *ret_detail);

/* After `finished` has changed. */
void session_update_fd(struct apm2_session *session);
/* For apm2_session_clear_news. */
void session_tell_news(struct apm2_session *session);

#endif
