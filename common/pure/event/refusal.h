/*
 * refusal - the texts with which nodes refuse requests, and the values that clients get from them.
 *
 * Pure. A refusal is an error's name and a text. Released clients parse these texts, so their bytes
 * never change (tests/released/refusals.txt). No other code looks inside them.
 */
#ifndef APM2_REFUSAL_H
#define APM2_REFUSAL_H

#include "common/pure/base/err.h"
#include "common/pure/event/outcome.h"

#define REFUSAL_UNKNOWN_QUERY_TEXT "this question is answered only on the node's host"
#define REFUSAL_EXPIRY_TEXT "expiry height "
#define REFUSAL_NEWER_RULES_TEXT "type needs newer rules"
#define REFUSAL_BY_PREFIX_TEXT "this namespace limits reads by prefix"
#define REFUSAL_NAMESPACE_TEXT "this actor may not read the namespace"
#define REFUSAL_CONNECTIONS_TEXT                                                                   \
    "the node has reached its limit of client connections; close idle clients, or have its "       \
    "operator raise client_connections_max"

#define REFUSAL_NO_EVENT UINT32_MAX

struct refusal_text {
    char text[256];
};

/* For REJECTED. With `reason` nullptr, the outcome's own text is used. */
struct refusal_text refusal_of_bundle(enum outcome outcome, const char *reason);
/* For REJECTED. `event` counts from 0. The payload's `field` and the `reason` may be empty. */
struct refusal_text refusal_of_event(enum outcome outcome, uint32_t event, const char *field,
                                     const char *reason);
/* For NOT_CURRENT: the bundle may be in a pruned block. The text gives the least age of those
 * blocks, so a client that signed the bundle more recently knows that it is not among them. */
struct refusal_text refusal_of_pruned(uint64_t floor, uint64_t age_ms);
/* For TOO_LATE: a report would have no effect, unless it is signed again with at least `stamp`. */
struct refusal_text refusal_of_early_stamp(uint64_t stamp);

enum refusal_kind {
    REFUSAL_OTHER,
    REFUSAL_OUTCOME, /* the text begins with an outcome's name */
    REFUSAL_PRUNED,
    REFUSAL_EARLY_STAMP,
    REFUSAL_CONNECTIONS,
    REFUSAL_BY_PREFIX, /* the key may read the namespace, but only below its prefixes */
    REFUSAL_NAMESPACE, /* the key is known, but has no capability in this namespace */
};

struct refusal {
    enum apm_err err; /* FAILED for a name that is no error's */
    enum refusal_kind kind;
    bool is_transient; /* this node or another one may accept the request soon */
    /* APPLIED if the text names none, or one that only execution can decide. Validators may refuse
     * together for different reasons, and programs act on outcomes about leases and objects. */
    enum outcome outcome;
    uint32_t event;     /* the refused event's position, or REFUSAL_NO_EVENT for the whole bundle */
    const char *reason; /* the text after the outcome's name, or all of it */
    bool needs_newer_rules;
    uint64_t pruned_age_ms;
    uint64_t least_stamp;
};

/* For a query, `text` is the refusal's message. The result borrows from it. */
struct refusal refusal_decode(const char *error, const char *text);

#endif
