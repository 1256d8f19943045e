/*
 * release - ends a lease, a place in a queue, or a request for either that nobody wants any more.
 *
 * A release is a task of its own. It goes on after its call or its session has been closed, until
 * it has succeeded, the lease must have ended anyway, or the engine stops.
 */
#ifndef APM2_LIBAPM2_RELEASE_H
#define APM2_LIBAPM2_RELEASE_H

#include "services/libapm2/lease/lease_event.h"

struct release;
struct session_lease;

/* Where the result of the first attempt goes. */
struct release_report {
    struct task *task;       /* is run then */
    struct release *release; /* nullptr: the result is here */
    struct apm2_receipt receipt;
    struct apm2_error_detail why;
};

struct release_plan {
    const struct lease_name *name;
    enum event_type type; /* LeaseReleased or LeaseAbandoned */
    /* The lease ends with this one. If that is nullptr, it has ended by `until_ms`. */
    struct session_lease *session_lease;
    uint64_t until_ms;
    /* The undecided request that may still create it, or nullptr. The release takes it over. */
    struct request *request;
    struct release_report *report; /* may be nullptr */
};

void release_start(struct apm2_session *session, const struct release_plan *plan);
/* Fills the report with what is known so far, unless it has its result. It gets none later. */
void release_report_close(struct release_report *report);

/* Gives up a place in a queue. A `claim` that was sent may meet the grant, which is then released.
 * The plan's type is not used. */
void release_place(struct apm2_session *session, struct release_plan plan,
                   const struct request *claim);

#endif
