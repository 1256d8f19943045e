/*
 * type - the registered types of each namespace, with their versions.
 *
 * Pure; private to the authority. A type governs the objects below one prefix, and the prefixes of
 * a namespace do not overlap. A retired type leaves the shelf with its last object. Its versions
 * stay, like all replaced ones, until they are dropped to make room (type_room.h).
 */
#ifndef APM2_AUTHORITY_TYPE_H
#define APM2_AUTHORITY_TYPE_H

#include "common/pure/base/expiry.h"
#include "common/pure/schema/definition.h"
#include "services/consensus/authority/state/state.h"
#include "services/consensus/authority/type/type_pool.h"

/* What a shelf keeps, with the versions that are no longer in force. Under rules 5, each version
 * that counts can be followed by a retirement that does not, so this is twice the limits. */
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
    struct type_version *older;          /* the newest earlier one that is kept; nullptr: none */
    const struct definition *definition; /* may move with any registration */
    uint64_t number;                     /* in its type, from 1; 0: it was dropped */
    uint64_t policy_since;     /* the number of the version that last changed the approvers or k */
    uint64_t compatible_since; /* and of the last one that was incompatible, or a first one */
    uint32_t place;            /* among the versions of its namespace, from 0 */
    uint32_t n_voted;          /* objects with votes under it; follows from the rest of the state */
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
    uint32_t n_objects, n_versions; /* these follow from the rest of the state */
    /* Objects name their states by an index into this list, which new versions only extend. It has
     * the numbers that the newest version gives them. */
    uint8_t states[DEFINITION_STATES_MAX];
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
    /* A new version enters before an old one is dropped for it. */
    struct type *types[TYPE_KEPT_VERSIONS_MAX + 1];            /* in the order of their prefixes */
    struct type_version *versions[TYPE_KEPT_VERSIONS_MAX + 1]; /* oldest first */
};

struct typed;

struct types {
    struct type_shelf shelves[NAMESPACES_MAX];
    struct key_names names[NAMESPACES_MAX];
    struct typed *typed;     /* by the slots of objects (typed.h) */
    struct expiry lapses;    /* likewise */
    uint64_t spaces_to_walk; /* a bit for each whose objects the next block visits (creator.h) */

    /* No part of the state. */
    struct type_pool pool;
    struct definition_room room;
    struct schema_fault fault; /* of the newest refusal at admission */
};

static inline struct span type_prefix(const struct type *type)
{
    return span_of(type->prefix, type->prefix_size);
}

static inline bool type_is_in_force(const struct type_version *version)
{
    return version == version->type->newest && !version->is_last;
}

/* The type that governs this name; nullptr: none. */
struct type *type_find(const struct authority *authority, uint32_t space, struct span name);
/* A type whose prefix begins with this one, or is its beginning; nullptr: none. */
struct type *type_find_overlap(const struct authority *authority, uint32_t space,
                               struct span prefix);
/* The newest one with this digest; nullptr: none. */
const struct type_version *type_find_version(const struct type *type, const struct hash *digest);

struct type_plan {
    uint32_t space;
    struct span prefix;                  /* that of a type, or one that overlaps none */
    const struct definition *definition; /* is copied */
    bool is_breaking;
    struct type_origin origin;
};

/* Makes it the newest version, and forgets all consents. Returns nullptr if the pool is exhausted.
 * The caller puts it under the root. */
struct type_version *type_add(struct authority *authority, const struct type_plan *plan);
/* The two halves of that, for a saved state whose versions have gaps. The second puts the type on
 * the shelf, where no prefix may overlap its own. */
struct type_version *type_append(struct authority *authority, const struct type_plan *plan);
void type_shelve(struct authority *authority, struct type *type);
/* Frees the prefix if the type is retired and has no objects. */
void type_release(struct authority *authority, struct type *type);

/* It is not in force. A type's newest version goes last, so that no number is used twice while the
 * type is remembered. */
static inline bool type_may_drop(const struct type_version *version)
{
    return version != version->type->newest || (version->is_last && version->older == nullptr);
}
void type_drop(struct authority *authority, struct type_version *version);

/* The pool's address space, without memory. That of the highest limit of leases holds all that the
 * rules allow. */
struct type_pool type_pool_of(const struct authority_limits *limits);

#endif
