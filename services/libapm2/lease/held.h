/*
 * held - a lease that was granted: renews it, and notices when it is lost.
 *
 * A standalone lease is renewed by itself. Any other lasts as long as its session lease, and is
 * looked up now and then, because somebody may have recalled it alone. A recall keeps others out
 * for the session's ttl, so the lease is certain only for that long after it was last seen.
 */
#ifndef APM2_LIBAPM2_HELD_H
#define APM2_LIBAPM2_HELD_H

#include "services/libapm2/lease/lease_term.h"
#include "services/libapm2/lease/release.h"
#include "services/libapm2/lease/session_lease.h"

struct held_grant {
    const struct lease_name *name;
    const struct apm2_lease *lease;
    struct session_lease *session_lease; /* nullptr: standalone */
    uint64_t ttl_ms;                     /* that a renewal asks for */
    uint64_t period_max_ms;              /* between two renewals */
    uint64_t span_ms, latest_ms;         /* as in lease_news_times */
    uint64_t seen_ms;                    /* it was in force then or later */
    bool is_provisional;                 /* from the queue, and to be claimed */
    uint64_t claimed_ms;                 /* a claim of this time may have met it already; or 0 */
};

struct apm2_held {
    struct task task;
    struct apm2_session *session;
    struct list_link link; /* in the session's list while the program has it */
    uint32_t n_references; /* its owner, and calls about it */
    struct list watchers;  /* tasks that run after each change */
    struct lease_name name;
    struct apm2_lease lease;
    uint64_t token; /* never changes, so it is read without the lock */
    struct session_lease_use use;

    uint64_t ttl_ms, period_max_ms;
    uint64_t least_ms; /* the next renewal is for this long, if that is longer than the ttl */
    struct lease_term term;
    bool is_provisional;
    uint64_t claimed_ms;
    struct request *renewal;
    struct apm2_receipt receipt; /* of the last renewal that was decided */
    uint64_t n_renewals;
    bool is_refused; /* the last renewal was */
    bool is_paused;

    struct request *look;
    uint64_t seen_ms;      /* it was in force at this time or later */
    uint64_t next_look_ms; /* at the earliest */

    bool is_in_use; /* until then, a late renewal may show that it has not ended after all */
    bool is_lost;
    bool is_released;
};

struct apm2_held *held_new(struct apm2_session *session, const struct held_grant *grant);
void held_unref(struct apm2_held *held);

void held_renew_now(struct apm2_held *held);
/* From now on it is renewed in time, and lost when its time is over. */
void held_begin_use(struct apm2_held *held);
void held_pause(struct apm2_held *held, bool is_paused);

uint64_t held_left_ms(const struct apm2_held *held, uint64_t now_ms);
/* Asks f + 1 validators for the lease on the resource. */
struct request *held_ask(const struct apm2_held *held, struct task *owner);
/* Takes that request's answer in: the lease is lost if it is not there. */
void held_hear(struct apm2_held *held, const struct request *look);

/* These end the lease and drop the owner's reference. `report` may be nullptr. */
void held_release(struct apm2_held **held, struct release_report *report);
/* For a lease that no program has used. nullptr is fine. */
void held_take_back(struct apm2_held **held);

/* When the session closes. The handles stay valid. */
void helds_end_all(struct apm2_session *session);

#endif
