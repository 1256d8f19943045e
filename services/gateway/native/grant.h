/*
 * grant - what leases and sessions have in common: naming one grant, and telling of it.
 *
 * A session is the lease PREFIX#NUMBER. Its id is that number followed by the lease's id, so any
 * gateway can find the lease again.
 */
#ifndef APM2_NATIVE_GRANT_H
#define APM2_NATIVE_GRANT_H

#include "common/pure/event/event.h"
#include "services/gateway/native/job.h"

#define GRANT_TTL_DEFAULT_MS 10000u
#define SESSION_NUMBER_DIGITS 16u

extern const struct shape shape_session;
extern const struct shape shape_holder;
/* {"resource", "lease_id"} */
extern const struct shape shape_grant_name;

/* One grant of a lease. */
struct grant_name {
    char resource[EVENT_RESOURCE_MAX + 20];
    uint8_t id[APM2_HASH_BYTES];
};

/* Of an object with "resource" and "lease_id". */
struct grant_name grant_name_of_lease(const json_t *object);
/* The id may lack its second part. */
struct grant_name grant_name_of_session(const struct job *job, const char *session);
/* The lease that the object's member "session", or else "lease", names. False: it has neither. */
bool grant_name_find(const struct job *job, const json_t *object, struct grant_name *ret_name);

/* Answers with the lease that the call has got, or renewed for the job's "ttl_ms". Takes `body`,
 * which gains GRANT_MEMBERS. */
void grant_answer(struct job *job, const struct apm2_call *call, json_t *body);

#define GRANT_MEMBERS                                                                              \
    MUST_HAVE("holder", shape_text, "The holder's name."),                                         \
        MUST_HAVE("lease_id", shape_hash, "Names this grant in renewals and in its release."),     \
        MUST_HAVE("token", shape_number, "The fencing token. A later grant has a higher one."),    \
        MUST_HAVE("expires_ms", shape_number, "Stop the work then, by your own clock."),           \
        MUST_HAVE("left_ms", shape_number,                                                         \
                  "How long it was certain to last when this answer left the gateway.")

/* Asks for the resource with the job's "holder", "ttl_ms", "wait_ms" and "session". */
void grant_acquire(struct job *job, const char *resource, job_fn *then);
/* With the job's "ttl_ms". The operation's state has to be a struct grant_name. */
void grant_renew(struct job *job, const struct grant_name *name, job_fn *then);
void grant_release(struct job *job, const struct grant_name *name);

#endif
