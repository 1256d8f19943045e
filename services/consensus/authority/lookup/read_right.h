/*
 * read_right - decides what a key may read (docs/reference/capability-rules.md, "Reads by prefix").
 *
 * Pure. Every answer to an actor, and every detail of a refusal, passes read_right_allows. Before
 * RULES_CLOSED_READS a namespace may be open, and a key then reads more than it was granted.
 */
#ifndef APM2_AUTHORITY_READ_RIGHT_H
#define APM2_AUTHORITY_READ_RIGHT_H

#include "services/consensus/authority/authority.h"

enum read_extent { EXTENT_NOTHING, EXTENT_PREFIXES, EXTENT_EVERYTHING };

/* One key in one namespace. It borrows from the state, and is valid until the next block. */
struct read_scope {
    enum read_extent extent;
    enum read_extent granted; /* by its capabilities; less than `extent` in an open namespace */
    bool knows_cluster;       /* it may learn that the namespace exists */

    const struct authority *authority; /* nullptr for operators, and so is the rest */
    uint32_t actor, space;
    uint32_t first; /* of the actor's capabilities there */
    uint64_t time_ms;
    bool is_named_by_t0; /* it holds a child of a joint root, so the consortium's file lists it */

    /* If it is set, read_right_allows tells it each name that it allows beyond the grants. */
    struct excess_witness {
        void (*tell)(const struct excess_witness *witness, struct span space, struct span name);
        void *context;
        struct key key;
    } witness;
};

/* That of a node's operators. */
#define READ_SCOPE_ALL                                                                             \
    ((struct read_scope){EXTENT_EVERYTHING, EXTENT_EVERYTHING, .knows_cluster = true})

/* What a read is about, and the fields of read_item that say so. */
enum read_subject {
    SUBJECT_EVERYTHING, /* all names at once */
    SUBJECT_CLUSTER,    /* parameters, validators and T0 keys */
    SUBJECT_ACTIVITY,   /* how many records the namespace has, and their times */
    SUBJECT_CONSORTIUM, /* what T0 has decided, and how much room the members use */
    SUBJECT_NAME,       /* `name`, or all names that begin with it */
    SUBJECT_RANGE,      /* the names from `name` to below `to`; an empty `to` is no end */
    SUBJECT_LEASE,      /* the lease on the resource `name` */
    SUBJECT_TYPE,       /* the type at the prefix `name`; `is_of_t0`: T0 has registered it */
    SUBJECT_CAPABILITY, /* the one with the id `name`, if its granter is `key` or that is zero */
    SUBJECT_KEY,        /* the name and member of `key`; `is_of_t0`: T0 has named it */
    SUBJECT_OWN_KEY,    /* the rights and the room of `key` */
    SUBJECT_REFUSAL,    /* why the reader's own `event` was rejected */
    SUBJECT_RECORD,     /* `event`, signed by `key` or derived; `is_of_t0`: T0 has approved it */
};

struct read_item {
    enum read_subject subject;
    struct span name, to;
    struct span event; /* an event record */
    struct key key;
    bool is_of_t0;
};

struct read_scope read_scope_of(const struct authority *authority, const struct key *key,
                                struct span space, uint64_t time_ms);
/* The same by the slots of an actor and a namespace; either may be SLOT_NONE. */
struct read_scope read_scope_at(const struct authority *authority, uint32_t actor, uint32_t space,
                                uint64_t time_ms);

/* The same reader in another namespace. */
struct read_scope read_scope_in(const struct read_scope *scope, struct span space);

/* Can read_right_allows give different answers, or tell the witness, for different names? */
static inline bool read_scope_minds_names(const struct read_scope *scope)
{
    return scope->extent == EXTENT_PREFIXES || scope->extent != scope->granted;
}

bool read_right_allows(const struct read_scope *scope, const struct read_item *item);

static inline bool read_right_allows_name(const struct read_scope *scope, struct span name)
{
    return read_right_allows(scope, &(struct read_item){SUBJECT_NAME, .name = name});
}

/* Steps through the prefixes of a reader with EXTENT_PREFIXES in the order of names, leaving out
 * those that lie within another. `*prefix` is empty at first. False: there is no further one. */
bool read_scope_next_prefix(const struct read_scope *scope, struct span *prefix);

/* Is this the key, in a stream's filter, of one of the reader's own prefixes? */
bool read_scope_has_filter_key(const struct read_scope *scope, uint32_t filter_key);

#endif
