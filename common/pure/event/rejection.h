/*
 * rejection - what to do next about an outcome, for the command and for the gateway.
 *
 * Pure. schemas/outcomes.def has each outcome's default advice. Where the kind of request allows
 * better advice, that is a row of rejection.c. No other code chooses advice by an outcome, which
 * scripts/advice enforces.
 */
#ifndef APM2_REJECTION_H
#define APM2_REJECTION_H

#include "common/pure/base/advice.h"
#include "common/pure/event/outcome.h"

/* What was asked for. Each comment says what the rejection's `name` is. */
enum rejection_topic {
    ABOUT_ANYTHING,
    ABOUT_HTTP,           /* any request of the gateway, whose caller has no key and no options */
    ABOUT_LEASE,          /* the resource */
    ABOUT_OBJECT,         /* the object, or the first one of a transaction */
    ABOUT_LEASED_OBJECT,  /* the resource whose lease the write depends on */
    ABOUT_DELETION,       /* of all objects below a prefix */
    ABOUT_REVOCATION,     /* of a capability */
    ABOUT_LEASES_RELEASE, /* a revocation that also releases the leases */
    ABOUT_AMENDMENT,
    ABOUT_NEW_CALLER,
    ABOUT_KEY_NAME,     /* the key that gets a name */
    ABOUT_TYPE,         /* the prefix */
    ABOUT_POLICY_GRANT, /* a capability for an approver or a requester */
    ABOUT_POLICY,       /* the policy under which an approval is requested */
    ABOUT_REQUEST,      /* the id of a request for approval, as for the next two */
    ABOUT_WITHDRAWAL,
    ABOUT_CANCELLATION,
};

struct rejection {
    uint8_t code; /* of an outcome, which may be one of a later version */
    enum rejection_topic topic;
    const char *name; /* nullptr: it is not known */
};

/* Empty only for APPLIED, and for a code that this version does not know. */
struct advice rejection_advice(struct rejection rejection);

#endif
