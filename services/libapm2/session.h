/*
 * session - what the files of a session share: calls that a thread carries out.
 *
 * Private to services/libapm2. The session's own thread alone uses the connection. A caller puts
 * its call into the list and waits. Everything here is guarded by `mutex`.
 */
#ifndef APM2_LIBAPM2_SESSION_H
#define APM2_LIBAPM2_SESSION_H

#include <jansson.h>
#include <pthread.h>

#include "common/pure/event/event.h"
#include "services/libapm2/opinion.h"
#include "services/libapm2/panel.h"

/* How long a bundle may wait to be ordered. */
#define SESSION_EXPIRY_HEIGHTS 5000u
#define OPEN_GRANTS_MAX 256u
#define LEASE_CALL_TIMEOUT_MS 30000u

/* One question or bundle, sent again until it is answered or its time is over. */
struct call {
    struct call *next;
    uint64_t request;
    const struct apm2_bundle *bundle; /* NULL: a question */
    const char *verb;
    const char *args;  /* NULL: none */
    bool is_vital;     /* a question that one node's answer does not settle */
    bool is_urgent;    /* a lease depends on it: one node gets less time for it */
    uint64_t since_ms; /* the present node has had it */
    uint64_t deadline_ms;
    uint64_t send_ms; /* not before; 0: it is under way */
    uint32_t n_refusals;
    bool is_sent;    /* ever */
    uint32_t n_told; /* validators that said how it ended, when they were too few */
    bool is_done;
    struct apm2_error_detail why; /* error "OK": it worked */
    char *answer;                 /* to a question; free() it */
    uint64_t height;              /* of an outcome */
    uint8_t codes[BUNDLE_EVENTS_MAX];
    size_t n_codes;
    bool has_lease; /* on the resource of the first event: as the node that answered knows it */
    struct apm2_lease lease;
    bool is_open;                   /* a bundle that may still be ordered */
    uint8_t grant[APM2_HASH_BYTES]; /* the lease id that its first event may get then */
};

/* A lease of the session that others end with. The session's thread renews it, so that one event a
 * period keeps any number of them. It is named after the prefix of their capabilities: else
 * the end of one capability would end leases that have nothing to do with it. */
struct lease_keeper {
    struct lease_keeper *next;
    uint64_t number;
    bool is_over;
    uint32_t n_users; /* leases that the program holds, or is taking */
    char resource[EVENT_RESOURCE_MAX + 1];
    uint8_t id[APM2_HASH_BYTES];
    size_t scope_bytes; /* the length of the prefix that its resources share */
    uint64_t ends_ms;   /* by clock_boot_ms, which a suspended machine does not stop; earliest */
    uint64_t renew_ms;
    bool is_renewing;
    uint64_t asked_ms; /* for the renewal under way */
    struct call call;
    struct apm2_bundle *bundle;
};

struct lease_keepers {
    struct lease_keeper *first; /* the newest */
    uint64_t ttl_ms;
    uint64_t last_number;
    bool is_beginning;
    /* Grants whose outcome did not come in time. They may come later, and are kept then: the next
     * attempt on the resource takes them over, if it goes to the same keeper. */
    struct open_grant {
        uint64_t keeper; /* 0: taken over */
        uint8_t id[APM2_HASH_BYTES];
    } open_grants[OPEN_GRANTS_MAX];
    uint32_t n_open_grants; /* ever; the newest are kept */
};

struct apm2_session {
    struct apm2_cluster *cluster;
    char *key_path;
    struct apm2_key *key; /* a key that was replaced stays good until the session closes */
    pthread_t thread;
    pthread_mutex_t mutex;
    pthread_cond_t changed; /* a call is done */
    int wake_fd;
    bool is_closing;

    struct apm2_panel *panel;
    uint64_t epoch; /* whose validators sit in it */
    uint32_t node;
    uint32_t preferred; /* + 1; 0: the caller has no wish */
    uint64_t heard_ms;  /* its last word, or when it was turned to */
    struct call *calls;
    uint64_t last_request;
    bool was_refused;        /* by the present node, which may lie */
    uint64_t stay_until_ms;  /* with that node, even if it refuses */
    uint64_t agreed_height;  /* of the newest outcome */
    uint64_t height;         /* that, or a later one that a single node has told since */
    uint64_t height_ms;      /* 0: it has to be asked */
    struct call height_call; /* in the list while `is_asking_height` */
    char height_args[100];
    bool is_asking_height;
    struct lease_keepers keepers;
    struct late_release *late_releases;
};

void session_lock(struct apm2_session *session);
void session_unlock(struct apm2_session *session);
/* Locked: until another thread tells of a change. */
void session_wait(struct apm2_session *session);
void session_tell(struct apm2_session *session);

/* Locked, in the session's thread, after a refusal: the key may have been replaced. If its file
 * holds another one now, that is used from now on. */
void session_read_key(struct apm2_session *session);

/* Locked: puts the call into the list, or takes it out when it is done. */
void session_post(struct apm2_session *session, struct call *call, uint64_t timeout_ms);
void session_forget(struct apm2_session *session, const struct call *call);

/* Carries out the call. False: `why` says what is wrong. */
bool session_call(struct apm2_session *session, struct call *call, uint64_t timeout_ms);

/* Signs the events as one bundle, submits it and waits for its outcome in `call`. */
bool session_submit(struct apm2_session *session, const struct apm2_event *const *events,
                    uint32_t n_events, struct call *call, uint64_t timeout_ms);

/* Locked: an event of this type. Consumes the payload. */
bool session_event(struct apm2_session *session, const char *type, json_t *payload,
                   struct apm2_event **ret_event, struct apm2_error_detail *ret_detail);

/* Submits one event of this type; `call` has its outcome. False: `call->why` says why, with the
 * outcome's name if it was not applied. Consumes the payload. */
bool session_apply(struct apm2_session *session, const char *type, json_t *payload,
                   struct call *call, uint64_t timeout_ms);

/* Locked, in the session's thread: signs one event and puts it into the list as `call`. Consumes
 * the payload. Free the bundle once the call is forgotten; NULL: it cannot be made. */
struct apm2_bundle *session_post_event(struct apm2_session *session, const char *type,
                                       json_t *payload, struct call *call, uint64_t timeout_ms);

/* Locked, as part of lease_keepers_turn: after a long silence the chain may be further than
 * any bundle reaches that is signed by what was heard last. */
void session_height_turn(struct apm2_session *session);

/* Locked. */
void session_end_call(struct apm2_session *session, struct call *call, const char *error,
                      const char *text);
/* Locked, in the session's thread: leaves the present node. */
void session_turn_on(struct apm2_session *session);

/* ---- session_reply.c ---- */

/* Locked, in the session's thread. False: its time was over before all was read. */
bool session_receive(struct apm2_session *session);

/* ---- late_release.c ---- */

/* Not locked. The lease ends with the session's lease of the number `keeper` at the latest. */
void late_release_add(struct apm2_session *session, const char *resource,
                      const uint8_t id[APM2_HASH_BYTES], uint64_t keeper);
/* Locked, as part of lease_keepers_turn. */
void late_releases_turn(struct apm2_session *session);
/* Once that thread has ended. */
void late_releases_drop(struct apm2_session *session);

/* ---- lease_keeper.c ---- */

/* When a lease ends by clock_boot_ms, at the earliest: `expires_ms` is block time,
 * and the node was asked at `asked_ms`. */
uint64_t lease_ends_ms(uint64_t asked_ms, uint64_t ttl_ms, uint64_t expires_ms);

/* Locked, at each turn of the session's thread. */
void lease_keepers_turn(struct apm2_session *session);
/* Locked. NULL: it has ended. */
struct lease_keeper *lease_keeper_find(const struct apm2_session *session, uint64_t number);
/* Not locked. Finds or takes a lease that one on `resource` can end with, and counts a user of it.
 * Returns its number; 0: `ret_detail` says why there is none. */
uint64_t lease_keeper_join(struct apm2_session *session, const char *resource,
                           uint8_t ret_id[APM2_HASH_BYTES], struct apm2_error_detail *ret_detail);
/* Not locked. Counts one user less. Does nothing if no keeper has this number. */
void lease_keeper_leave(struct apm2_session *session, uint64_t number);
/* Not locked, before the session closes: ends all its leases. */
void lease_keepers_end(struct apm2_session *session);
/* Once the session's thread has ended. */
void lease_keepers_drop(struct apm2_session *session);

#endif
