/*
 * take - gets one lease: asks for it, waits for it, and makes sure that the grant is fresh.
 *
 *   TERMS -> SESSION -> ASKING -> SETTLING -> DONE
 *                        |  \-> QUEUED --^
 *                        \-> POLLING, PAUSED, EVICTING, and from there back to the start
 *
 * A take has no deadline but the end of its wait. Freeing it takes back whatever it has asked for.
 */
#ifndef APM2_LIBAPM2_TAKE_H
#define APM2_LIBAPM2_TAKE_H

#include "services/libapm2/lease/held.h"
#include "services/libapm2/lease/queue_wait.h"

struct take_plan {
    struct apm2_lease_options options; /* checked, and with all defaults filled in */
    const struct lease_terms *terms;   /* nullptr: it asks for them */
    uint64_t period_max_ms;            /* between two renewals */
};

enum take_state {
    TAKE_TERMS,    /* asks what the key may do, and whether there is a queue */
    TAKE_SESSION,  /* waits for its session lease */
    TAKE_ASKING,   /* the request for the lease is under way */
    TAKE_QUEUED,   /* has a place */
    TAKE_POLLING,  /* has none, and looks whether the resource is free */
    TAKE_PAUSED,   /* before it begins again */
    TAKE_EVICTING, /* releases a lease in its way that this process gave up earlier */
    TAKE_SETTLING, /* has a grant, which may have to be extended first */
    TAKE_DONE,
};

struct take {
    struct task task;
    struct task *owner; /* runs when it is done */
    struct apm2_session *session;
    struct lease_name name;
    char holder[EVENT_HOLDER_MAX + 1];
    uint64_t ttl_ms, period_max_ms;
    uint64_t wait_until_ms; /* 0: it does not wait */
    bool is_standalone;
    bool has_given_terms;

    enum take_state state;
    struct request *request; /* the state's own: a question, the request or a release */
    uint64_t next_ms;        /* when the state's pause is over */
    struct lease_terms terms;
    uint64_t terms_key; /* the key's n_changes when it asked for them */
    struct session_lease_use use;
    enum event_type type; /* of the request for the lease */
    uint64_t asked_ttl_ms;
    struct queue_wait *queue;
    struct request *look; /* at the lease in the way */
    uint64_t look_ms;
    uint64_t review_ms; /* POLLING: when it tries the queue again */
    bool skips_queue;
    bool is_reviewing;
    bool has_waited;
    bool wants_full_ttl;
    bool has_outlived_ttl; /* an attempt has failed because it took longer than the ttl */
    uint32_t n_retries, n_pauses;

    struct apm2_take_state shown;
    struct apm2_receipt receipt; /* of the last request that was decided */
    struct apm2_held *held;      /* from SETTLING on */
    struct task_link on_held;
    enum outcome outcome;         /* of the last failure; APPLIED: it has none */
    struct apm2_error_detail why; /* of the last failure */
};

struct take *take_start(struct apm2_session *session, const struct take_plan *plan,
                        struct task *owner);
/* Of a take that is done. nullptr: it has failed, and `why` says why. */
struct apm2_held *take_collect(struct take *take);
/* Why it has no lease yet. */
void take_explain(struct take *take, struct apm2_error_detail *ret_detail);
const struct apm2_receipt *take_receipt(struct take *take);
/* nullptr is fine. */
void take_free(struct take **take);

/* ---- between take.c and take_explain.c ---- */

#define TAKE_EXPIRED_TEXT                                                                          \
    "the lease had expired before the answer arrived: take a longer ttl, unless this host's "      \
    "clock is wrong"

/* Its grant, its place or its session lease has ended before it was done. */
void take_note_early_end(struct take *take);
/* Adds the key's limit to `why`, after LEASE_TTL_TOO_LONG. */
void take_name_longest_ttl(struct take *take);
bool take_is_ttl_to_blame(const struct take *take);
void take_explain_conflict(const struct take *take, struct apm2_error_detail *ret_detail);

#endif
