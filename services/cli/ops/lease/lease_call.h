/*
 * lease_call - one event about one grant, through an open session.
 */
#ifndef APM2_CLI_LEASE_CALL_H
#define APM2_CLI_LEASE_CALL_H

#include "common/pure/event/event.h"
#include "services/cli/ops/submit/submit_event.h"

#define GRANT_ID_BYTES (2 * APM2_HASH_BYTES + 1)

struct lease_call {
    struct submitter submitter;
    const char *space;
    const char *resource;
    const char *holder;         /* for whom the lease is asked, or who has it; may be nullptr */
    enum event_type type;       /* of the last event */
    char grant[GRANT_ID_BYTES]; /* the lease id that it is about; of LeaseIssued: known once signed
                                 */
    struct batches batches;     /* its one batch */
    bool is_replaced; /* a recall has put another lease in the place of the released one */
};

/* It only reads files. `is_for_renewal` is as in struct apm2_setup. */
[[nodiscard]] enum apm_err lease_call_open(const struct target *target, const char *resource,
                                           bool is_for_renewal, struct lease_call *ret_call,
                                           struct command_error *ret_error);
void lease_call_close(struct lease_call *call);

/* Submits one event and waits for what becomes of it. Renewals and releases are about the grant in
 * `call->grant`. Consumes the payload, which need not have resource and lease_id. */
[[nodiscard]] enum apm_err lease_call_submit(struct lease_call *call, enum event_type type,
                                             json_t *payload, struct command_error *ret_error);

static inline const struct batch *lease_call_batch(const struct lease_call *call)
{
    return &call->batches.list[0];
}

/* The same in two steps, for several events in one bundle: the last of them is no grant's. */
json_t *lease_call_event(const struct lease_call *call, enum event_type type, json_t *payload);
[[nodiscard]] enum apm_err lease_call_submit_events(struct lease_call *call, json_t *events,
                                                    struct command_error *ret_error);

/* Makes an event that the engine has submitted the last one, so that it can be reported. */
void lease_call_take_receipt(struct lease_call *call, enum event_type type,
                             const struct apm2_receipt *receipt);

/* Was the last event applied? */
bool lease_call_is_applied(const struct lease_call *call);

/* The last event was applied, and its grant has ended since: the answer came late, or it repeats an
 * earlier request. Whoever asked holds nothing. */
bool lease_call_is_over(const struct lease_call *call);

/* The lease on the resource, as `apm2 lease get --json` has it; nullptr: there is none. */
[[nodiscard]] enum apm_err lease_call_look(const struct lease_call *call, json_t **ret_lease,
                                           struct command_error *ret_error);

/* The key's limit of the ttl for the resource. 0: it has none, or the cluster does not answer. */
uint64_t lease_call_longest_ttl_ms(const struct lease_call *call);

/* A holder for a message: "acme", or in a joint namespace "acme (member bolt)". */
struct holder_label {
    char text[EVENT_HOLDER_MAX + 48];
};
/* Of a lease from lease_call_look. */
struct holder_label holder_label_of(const json_t *lease);
/* A receipt names no member, so this reads the lease. It gives the bare holder if that fails, or
 * if the resource has changed hands. */
struct holder_label lease_call_holder(const struct lease_call *call,
                                      const struct apm2_lease *lease);

/* When others can have the resource, unless its lease is renewed. 0: now. UINT64_MAX: nobody
 * answers. */
uint64_t lease_call_free_ms(const struct lease_call *call);

/* OK if the last event was applied, and a grant that it made or renewed is still in force. */
[[nodiscard]] enum apm_err lease_call_explain(const struct lease_call *call,
                                              struct command_error *ret_error);
/* After that: is the last batch's lease the call's own grant? */
bool lease_call_has_grant(const struct lease_call *call);

#endif
