/*
 * admit - the checks that a submission and execution have in common.
 *
 * Pure; private to the authority. A submission is refused by the same functions that execute
 * later, so nothing is refused that would have been applied.
 */
#ifndef APM2_AUTHORITY_ADMIT_H
#define APM2_AUTHORITY_ADMIT_H

#include "services/consensus/authority/state/state.h"

/* Actor, expiry height, nonce. ret_actor is set when APPLIED or REPLAYED; SLOT_NONE: a candidate to
 * be a validator, which is no actor. */
enum outcome admit_bundle(const struct authority *authority, const struct wire_bundle_body *body,
                          uint64_t height, uint32_t *ret_actor);

/* Is it the one bundle that may name a namespace that is not there yet? */
bool admit_makes_space(const struct bundle_view *bundle);

/* What a node may sign, although it is no actor: a candidate asks for its place, and a validator
 * brings an anchor, a new root, the acts of a joint one or a void, for which there may be no actor.
 */
static inline bool admit_needs_no_actor(enum event_type type)
{
    return type == EVENT_EpochChanged || type == EVENT_NamespaceRootReplaced ||
           type == EVENT_ObservationsAnchored || type == EVENT_RootActsApproved ||
           type == EVENT_ProposalVoided;
}

struct admit_event {
    bool is_record;
    struct wire_event record;
    enum event_type type;
    struct payload_fault decoded; /* what became of the payload */
    union event_payload payload;
    bool is_step; /* set with the fault UNKNOWN_TYPE: step_admit.h judges the record instead */
};

struct admit_fault {
    enum outcome code;
    const char *field;
    const char *reason;
};

static inline struct admit_fault admit_fault_of(enum outcome code, const char *field,
                                                const char *reason)
{
    return (struct admit_fault){code, field, reason};
}

/* Type, schema, canonicalizer, payload and whose approvals it has. ret_event means nothing unless
 * APPLIED. */
struct admit_fault admit_event(const struct authority *authority, struct span bytes,
                               struct admit_event *ret_event);
/* The same in two steps. The first does not depend on the state, so it may run ahead. */
void admit_read(struct span bytes, struct admit_event *ret_event);
struct admit_fault admit_judge(const struct authority *authority, struct admit_event *event);

#define ADMIT_NOT_CANONICAL "canonicalizer must be apm2-msgpack, version 1"
bool admit_is_canonical(const struct wire_event *event);

/* Size 0: the event is not about a resource. */
struct span admit_resource(const struct admit_event *event);

/* For a built-in event without a fault: does it need a capability, and has the act's signer one? */
bool admit_needs_right(const struct admit_event *event);
bool admit_may_act(const struct act *act, const struct admit_event *event);

#endif
