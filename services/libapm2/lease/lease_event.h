/*
 * lease_event - the events and questions that the engine makes about one lease.
 *
 * All functions need the engine's mutex, because events are stamped one after the other.
 */
#ifndef APM2_LIBAPM2_LEASE_EVENT_H
#define APM2_LIBAPM2_LEASE_EVENT_H

#include "common/pure/event/event.h"
#include "services/libapm2/engine/request.h"
#include "services/libapm2/lease/take_rules.h"

struct lease_name {
    char space[ID_BYTES_MAX + 1];
    char resource[EVENT_RESOURCE_MAX + 1];
    uint8_t id[APM2_HASH_BYTES]; /* of the grant, or of the place in the queue */
};

static inline bool lease_name_is(const struct lease_name *name, const struct apm2_receipt *receipt)
{
    return receipt->has_lease && memcmp(receipt->lease.id, name->id, sizeof(name->id)) == 0;
}

/* BAD_INPUT unless a LeaseIssued can be made of the namespace, resource, holder and ttl, all of
 * which are given. The other functions take only what has passed this check. */
bool lease_options_check(struct engine *engine, const struct apm2_lease_options *options,
                         struct apm2_error_detail *ret_detail);

/* Submits an event about the resource, whose refusal has to be confirmed. Consumes the payload. */
struct request *lease_submit_event(struct task *owner, enum event_type type,
                                   const struct lease_name *name, json_t *payload);
/* The same under a request id, which may be nullptr. */
struct request *lease_submit_named(struct task *owner, enum event_type type,
                                   const struct lease_name *name, json_t *payload,
                                   const char *request_id);
/* Of a request that is done, also if it was refused or has expired. APPLIED: none is named. */
enum outcome lease_outcome_of(const struct apm2_receipt *receipt);
/* {"lease_id": ...} */
json_t *lease_id_payload(const struct lease_name *name);
/* {"namespace": ..., "resource": ...} */
json_t *lease_question_args(const struct lease_name *name);

struct request *lease_ask_terms(struct task *owner, const struct lease_name *name,
                                bool may_be_stale);
/* Without an answer (nullptr), the whole resource is the scope, which is safe. */
struct lease_terms lease_read_terms(const char *answer, const char *resource);

#endif
