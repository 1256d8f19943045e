/*
 * type - the registered types of each namespace, with all their versions.
 *
 * Pure; private to the authority. A type governs the objects below one prefix, and the prefixes of
 * a namespace do not overlap. A retired type leaves the shelf with its last object, but no version
 * is ever removed. All of them lie in one pool, which only grows: pointers stay valid, and where
 * something stands is no part of the state.
 */
#ifndef APM2_AUTHORITY_TYPE_H
#define APM2_AUTHORITY_TYPE_H

#include "common/pure/base/expiry.h"
#include "common/pure/schema/definition.h"
#include "services/consensus/authority/state/state.h"

/* In one namespace: the versions of all types, and the weights of their definitions. */
#define TYPE_VERSIONS_MAX 256u
#define TYPE_BYTES_MAX (1u * MIB)
/* A retirement does not count if it outweighs the version that it retires by at most this. Each
 * counted version can be followed by one such retirement, so a shelf holds twice the limits. */
#define TYPE_RETIREMENT_BYTES 64u
#define TYPE_KEPT_VERSIONS_MAX (2 * TYPE_VERSIONS_MAX)
#define TYPE_KEPT_BYTES_MAX (2 * TYPE_BYTES_MAX + TYPE_VERSIONS_MAX * TYPE_RETIREMENT_BYTES)

/* A branch number for versions that the holder of a root capability has registered. */
#define TYPE_OF_OWNER UINT64_MAX

struct type;

/* What the event that registered a version has told. */
struct type_origin {
    struct key registrant;
    uint64_t branch; /* the number of the root's child whose share it takes up, or TYPE_OF_OWNER */
    uint64_t time_ms, height, seq;
    struct joint_name member; /* of the capability that was used */
};

/* What an approver's vote rests on (seat.h). */
enum seat_kind {
    SEAT_LISTED,        /* nothing but the list */
    SEAT_OF_ACTOR,      /* any capability in the namespace */
    SEAT_OF_CAPABILITY, /* one capability to vote */
    SEAT_OF_POLICY,     /* likewise, and `apm2 approval policy` has granted it */
};

struct approver_seat {
    uint32_t kind;
    uint32_t slot;
    uint64_t number; /* tells whether the slot still holds the capability */
    uint64_t since;  /* a revision; an earlier yes does not count */
};

struct type_version {
    struct hash digest;
    struct type *type;
    const struct type_version *older; /* NULL: it is the first */
    const struct definition *definition;
    uint32_t number;           /* in its type, from 1 */
    uint32_t place;            /* among the versions of its namespace, from 0 */
    uint32_t policy_since;     /* the number of the version that last changed the approvers or k */
    uint32_t compatible_since; /* and of the last one that was incompatible, or a first one */
    bool is_last;              /* its type has left the shelf under it */
    uint32_t n_seats;
    struct key holders[DEFINITION_APPROVERS_MAX]; /* the keys that the seats belong to now */
    struct approver_seat seats[DEFINITION_APPROVERS_MAX];
    struct type_origin origin;
};

/* An approver's consent to the next version. */
struct type_consent {
    struct hash digest; /* zero: none */
    uint64_t given_ms;
};

/* The version that was last proposed to the approvers. Its record holds the definition. */
struct type_proposal {
    struct hash digest; /* zero: none */
    struct key proposer;
    uint64_t time_ms, seq;
};

struct type {
    struct type_version *newest;
    uint32_t n_objects; /* follows from the rest of the state */
    struct type_proposal proposal;
    uint32_t space;
    uint32_t prefix_size;
    uint8_t prefix[EVENT_RESOURCE_MAX];
    struct type_consent consents[DEFINITION_APPROVERS_MAX]; /* by approver of the newest version */
};

/* Those of one namespace. */
struct type_shelf {
    uint32_t n_types, n_versions;
    uint32_t n_bytes;
    struct type *types[TYPE_KEPT_VERSIONS_MAX];            /* in the order of their prefixes */
    struct type_version *versions[TYPE_KEPT_VERSIONS_MAX]; /* oldest first */
};

struct type_pool {
    uint8_t *bytes;
    size_t n_used, n_usable, n_reserved;
    const struct arena_host *host;
};

struct typed;

struct types {
    struct type_shelf shelves[NAMESPACES_MAX];
    struct key_names names[NAMESPACES_MAX];
    struct typed *typed;  /* by the slots of objects (typed.h) */
    struct expiry lapses; /* likewise */

    /* No part of the state. */
    struct type_pool pool;
    struct definition_room room;
    struct schema_fault fault; /* of the newest refusal at the door */
};

static inline struct span type_prefix(const struct type *type)
{
    return span_of(type->prefix, type->prefix_size);
}

/* The type that governs this name; NULL: none. */
struct type *type_find(const struct authority *authority, uint32_t space, struct span name);
/* A type whose prefix begins with this one, or is its beginning; NULL: none. */
struct type *type_find_overlap(const struct authority *authority, uint32_t space,
                               struct span prefix);
/* The newest one with this digest; NULL: none. */
const struct type_version *type_find_version(const struct type *type, const struct hash *digest);

struct type_plan {
    uint32_t space;
    struct span prefix;                  /* that of a type, or one that overlaps none */
    const struct definition *definition; /* is copied */
    bool is_breaking;
    struct type_origin origin;
};

/* Makes it the newest version, and forgets all consents. The namespace has room (MUST). Returns
 * NULL if the pool is exhausted. The caller puts it under the root. */
struct type_version *type_add(struct authority *authority, const struct type_plan *plan);
/* Frees the prefix if the type is retired and has no objects. */
void type_release(struct authority *authority, struct type *type);

/* Address space for the pool. That of the highest limit of leases holds all that the rules allow.
 */
size_t type_pool_size(const struct authority_limits *limits);

#endif
