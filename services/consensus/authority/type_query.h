/*
 * type_query - the registered versions of types, for clients and for the registry.
 *
 * Pure. Views borrow from the state.
 */
#ifndef APM2_AUTHORITY_TYPE_QUERY_H
#define APM2_AUTHORITY_TYPE_QUERY_H

#include "services/consensus/authority/authority.h"

struct version_view {
    struct span prefix;
    struct span name; /* of the type */
    struct span bytes;
    struct hash digest;
    uint32_t number; /* in its type, from 1 */
    bool is_newest;
    struct key registrant;
    uint64_t time_ms, height, seq;
};

/* Of all types of the namespace. */
uint32_t authority_count_versions(const struct authority *authority, struct span space);
/* Oldest first. `place` is below their count (MUST). */
struct version_view authority_version_at(const struct authority *authority, struct span space,
                                         uint32_t place);

/* At least one of `name` and `digest` is given. */
struct version_choice {
    struct span space;
    struct span name;   /* of an object, or a prefix; empty: any type */
    struct hash digest; /* zero: the version in force */
};

bool authority_find_version(const struct authority *authority, const struct version_choice *choice,
                            struct version_view *ret_version);

/* What stands in the way of a step or a registration that got this outcome, as the state is now:
 * `orders/1 is in state "paid"`. The event is an event record. False: there is nothing to add. */
#define STEP_NOTE_BYTES_MAX 400u
bool authority_explain(const struct authority *authority, struct span space, struct span event,
                       enum outcome code, char ret_text[STEP_NOTE_BYTES_MAX]);

/* Of one bundle, the door checks and an outcome explains about so many bytes of steps, or one
 * definition. Only execution is paid for. */
#define TYPE_UNPAID_BYTES (16u * KIB)

#endif
