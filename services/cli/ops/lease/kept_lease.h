/*
 * kept_lease - the lease of `lease hold`: takes it, waits for it, renews it and gives it back.
 *
 * It knows nothing of processes. The work goes on in the background: the caller polls a descriptor
 * and reads the news. Refusals, outages and failed renewals go to the task and the listener.
 */
#ifndef APM2_CLI_KEPT_LEASE_H
#define APM2_CLI_KEPT_LEASE_H

#include "common/pure/base/hash.h"
#include "services/cli/ops/lease/hold_task.h"
#include "services/cli/ops/lease/hold_times.h"
#include "services/cli/ops/lease/lease_call.h"

struct kept_lease;

enum lease_event {
    LEASE_BUSY,     /* another holder has the resource, and the wait goes on */
    LEASE_REFUSED,  /* there will be no lease */
    LEASE_TOO_LONG, /* the default ttl exceeds the key's limit; take it again, with that limit */
    LEASE_GRANTED,
    LEASE_RENEWED,
    LEASE_RECALLED, /* no more renewals; others get the resource when it is given back */
    LEASE_LOST,     /* others may have the resource */
};

struct lease_grant {
    char id[GRANT_ID_BYTES];
    uint64_t token;
    uint64_t expires_ms; /* by the cluster's clock */
};

struct lease_news {
    enum lease_event event;
    int exit_code;                     /* REFUSED */
    uint64_t ttl_ms;                   /* TOO_LONG: the limit */
    struct hold_times times;           /* GRANTED, RENEWED */
    struct lease_grant grant;          /* GRANTED; BUSY: the other holder's expiry */
    char holder[EVENT_HOLDER_MAX + 1]; /* BUSY */
};

/* The holder of the resource, after LEASE_BUSY. It takes a read. */
struct holder_label kept_lease_blocker(const struct kept_lease *lease);

/* Reads the cluster and the key. Until kept_lease_take, the process may fork. */
[[nodiscard]] enum apm_err kept_lease_open(const struct hold_task *task,
                                           struct kept_lease **ret_lease,
                                           struct command_error *ret_error);
/* The chain's id. */
struct hash_text kept_lease_cluster(const struct kept_lease *lease);
/* Only when the lease is neither asked for nor held. */
void kept_lease_close(struct kept_lease *lease);

/* Asks for the lease, for up to `wait_ms` if it is taken, and then keeps renewing it. The grant
 * is told only once the ledger has the task's `at_least_ms`. False: it could not even ask, and has
 * said why. */
bool kept_lease_take(struct kept_lease *lease, uint64_t wait_ms, int *ret_exit_code);

/* Readable when there is news; -1 unless the lease is asked for or held. */
int kept_lease_fd(const struct kept_lease *lease);

/* False: there is none. */
bool kept_lease_next(struct kept_lease *lease, struct lease_news *ret_news);

/* Releases the lease, or takes the request back. Blocks for a few seconds at most. Afterwards the
 * lease can be taken again. */
void kept_lease_give_back(struct kept_lease *lease);

/* Leaves the lease to expire. The process has to exit next. False: it has to be given back instead.
 */
bool kept_lease_leave(struct kept_lease *lease);

#endif
