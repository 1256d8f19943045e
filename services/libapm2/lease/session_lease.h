/*
 * session_lease - a lease of the session itself, with which the program's leases end.
 *
 * One renewal a period then keeps any number of them. There is one for each namespace, ttl and
 * prefix of the key's capabilities: otherwise the end of one capability would end leases that have
 * nothing to do with it. One that nothing uses is released when its next renewal is due.
 */
#ifndef APM2_LIBAPM2_SESSION_LEASE_H
#define APM2_LIBAPM2_SESSION_LEASE_H

#include "services/libapm2/lease/member_list.h"
#include "services/libapm2/lease/take_rules.h"

struct session_lease {
    struct task task;
    struct apm2_session *session;
    struct list_link link; /* in the session's list until it is over */
    uint64_t number;
    struct lease_name name;
    uint64_t ttl_ms, scope_bytes;
    struct list users; /* they run when it is granted, after each list, and when it is over */
    struct member_list members;

    struct take *take;      /* until it is granted */
    struct apm2_held *held; /* from then until it is over */
    struct task_link on_held;
    bool is_over;
    /* If it was never granted: */
    bool has_failed;
    enum outcome outcome;
    struct apm2_error_detail why;
};

/* Keeps a session lease in memory and in force. Zeroed: none. */
struct session_lease_use {
    struct session_lease *lease;
    struct task_link link;
};

struct session_lease_need {
    const struct lease_name *name; /* of the lease that is to end with it */
    const struct lease_terms *terms;
    uint64_t ttl_ms;
};

/* Leaves the one that `use` has, and uses a fitting one or begins one. True: idle ones were
 * released, and may free room that the caller needs. */
bool session_lease_join(struct apm2_session *session, const struct session_lease_need *need,
                        struct task *user, struct session_lease_use *use);
void session_lease_share(struct session_lease *lease, struct task *user,
                         struct session_lease_use *ret_use);
void session_lease_leave(struct session_lease_use *use);

/* At the earliest. 0: it is over, or not granted yet. */
uint64_t session_lease_ends_ms(const struct session_lease *lease);
/* False: it is over. */
bool session_lease_exists(const struct apm2_session *session, uint64_t number);

/* Releases it, and with it all that end with it. */
void session_lease_end(struct session_lease *lease);
void session_leases_end_all(struct apm2_session *session);

#endif
