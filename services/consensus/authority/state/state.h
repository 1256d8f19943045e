/*
 * state - the parts of struct authority, and how a change enters the state root.
 *
 * The authority root is a hash over every change of every entry since genesis, in the order of
 * execution. Code that changes an entry has to put it again; for actors this happens once a block,
 * at its end.
 */
#ifndef APM2_AUTHORITY_STATE_H
#define APM2_AUTHORITY_STATE_H

#include "common/pure/governance/rules.h"
#include "services/consensus/authority/base/arena.h"
#include "services/consensus/authority/authority.h"
#include "services/consensus/authority/base/derived.h"
#include "common/pure/base/expiry.h"
#include "services/consensus/authority/base/name_order.h"
#include "services/consensus/authority/base/names.h"
#include "services/consensus/authority/base/nonce.h"
#include "services/consensus/authority/base/object_cells.h"
#include "common/pure/base/ring.h"
#include "common/pure/schema/namespace_room.h"
#include "services/consensus/authority/base/rights_filter.h"
#include "services/consensus/authority/base/table.h"

/* The index of the namespace `kernel`, which every chain has. */
#define KERNEL_SPACE 0u

/* A short text within an entry. */
struct name {
    uint32_t size;
    char text[ID_BYTES_MAX];
};

/* In place of a duration: the lease has asked for grace, and has not got it yet. */
#define LEASE_GRACE_ASKED UINT64_MAX

/* The field `key` of a lease or a place is an object's slot plus one (lock_link.h), or one of
 * these.
 */
#define KEY_NONE 0u
#define KEY_DELETED UINT32_MAX /* the lease has ended with it */

struct lease {
    struct hash id; /* first: lease_ids finds it here */
    struct key issuer;
    uint64_t number;         /* of the record that granted it, in its namespace */
    uint64_t token;          /* that number plus the offset of that time (token.h) */
    struct hash session;     /* the id of the lease that it ends with; zero: none */
    uint32_t n_members;      /* leases that end with this one */
    uint32_t next, previous; /* in its ring (lease_session.h) */
    uint32_t payer;          /* the capability that it counts for (share.h) */
    uint32_t era;            /* of the payer's root, when the payer took it on */
    uint32_t names;          /* offset of the resource and the holder in lease_names */
    uint32_t first_place;    /* of those whose session it is */
    uint16_t resource_size;
    uint8_t holder_size;
    uint8_t space;
    uint64_t issued_at_ms, renewed_at_ms, expires_at_ms;
    uint64_t n_renewals;
    uint64_t claim_ttl_ms; /* not 0: the grant is provisional, and a claim extends it to this */
    uint64_t grace_ms;     /* 0, LEASE_GRACE_ASKED, or how long grace postpones the hand-over */
    uint64_t ttl_max_ms;   /* of a session, for the sake of its leases (lease_ttl.h); 0: none */
    uint32_t key;          /* the object by which etcd's clients see it */
    bool is_last_term;     /* it can no longer be renewed */
};

static_assert(EVENT_HOLDER_MAX <= UINT8_MAX && NAMESPACES_MAX <= UINT8_MAX, "a byte for each");

/* The blocks that changed what a capability means for other rows. Lists of earlier heights need
 * them (indirect_end.h, heir_changes.h). They are not a part of the state. */
struct capability_heights {
    uint64_t ended;         /* has_ended was set */
    uint64_t released;      /* are_leases_over was set, or a root's era began */
    uint64_t crossed_limit; /* its share of leases became full, or its quota got room again */
    uint64_t last_full;     /* of a share without a quota */
};

/* Places are what the limits of actors and of capabilities both count. Waiters are limited as
 * place_share.h says, but their room is promised like that of the other tables. */
enum share_table {
    SHARE_OF_LEASES,
    SHARE_OF_PLACES,
    SHARE_OF_OBJECTS,
    SHARE_OF_CELLS,
    SHARE_OF_WAITERS
};
#define SHARE_TABLES 5u

/* The promises of all joint namespaces for one table (promise.h). They follow from the rest of the
 * state, and so do the next struct's counts. */
struct promises {
    uint64_t n_promised, n_unused;
    bool are_kept; /* there are some, and they fit */
};

struct promise_counts {
    uint32_t n_used[SHARE_TABLES]; /* of a root: how much of their promises its children use */

    /* Of a root's child. An entry counts here until it has left its table, even if it has ended. */
    uint32_t n_leases, n_below;
    /* So many have left n_below in the block `retired_height`. Their keys stay until its end. */
    uint32_t n_retired;
    uint64_t retired_height;
    uint32_t tables; /* a bit for each in which it has a promise */
};

/* A tree under each root: what a capability is cut from stands above it. When one ends, it leaves
 * its parent's children and its subject's list; all below it have ended too, but are marked in the
 * following blocks (capability_state_of). When it has no children and no lease counts for it any
 * more, it waits to be overwritten: by the next one with its id, or when there is no other room. */
struct capability {
    uint32_t names; /* offset in capability_names of the four texts with these sizes */
    uint16_t id_size, rights_size, prefix_size, login_size;
    uint32_t space;
    uint64_t number;  /* older ones have smaller numbers */
    uint32_t subject; /* actor slot, while it is live */
    struct key subject_key;
    struct key granter;
    struct event_set types;    /* that its rights allow (struct rights) */
    uint64_t expires_at_ms;    /* 0: never */
    uint64_t made_at_ms;       /* for queries, and to limit the life of a login */
    uint64_t lease_ttl_max_ms; /* 0: no limit */
    uint32_t depth;
    enum capability_state state;
    bool has_ended;      /* it or one above it, marked or not; follows from the rest of the state */
    uint32_t leases_max; /* 0: no limit of its own */
    uint32_t n_leases;   /* issued with it or with one below it */
    bool are_leases_over;       /* its leases end, and count no longer for those above */
    struct key releaser;        /* who ended them */
    uint64_t n_made_at_release; /* no capability with a greater number inherits one of them */
    uint32_t actors_max;        /* 0: no limit of its own */
    uint32_t n_below;           /* live capabilities below it: each takes the place of an actor */
    uint32_t n_kept;    /* ended ones below it that are here only because leases count for them */
    bool is_kept;       /* it is such a one itself, and counts for those above */
    bool shares_key;    /* of a login: its key has also held another capability here */
    uint32_t n_waiters; /* places in queues that count for it (place_share.h) */
    uint32_t n_objects; /* that count for it, and their cells (object_share.h) */
    uint32_t n_cells;
    uint32_t root;   /* above it, or itself */
    uint32_t branch; /* the one directly below the root, or itself */
    uint32_t parent, first_child, next_sibling, previous_sibling;
    uint32_t next_of_subject, previous_of_subject;
    uint32_t next_list;  /* of the first in a subject's list: the first of its next namespace */
    uint32_t next_ended; /* of those to be overwritten, or of those with children to be marked */
    uint32_t previous_ended; /* of those to be overwritten */
    bool has_unmarked;       /* children have ended that are still to be marked */
    uint32_t era;            /* of a root: how often T0 has ended all its leases (root.h) */
    uint32_t first_revoked;  /* T0 has revoked this child and all older ones (root.h) */
    struct capability_heights heights;
    struct promise_counts promise;
    struct joint_name member; /* set only in a child of a root (member.h) */
    struct key approved_key;  /* likewise: the subject as T0 has approved it */
    uint64_t joined_height;   /* since when its holder has worked for its member (tenure.h) */
    uint64_t assigned_height; /* of a child of a root: when it got its member */
};

/* The ancestor that last ruled out a capability, for each kind of search. The next search
 * looks there first, which changes no result. Each is a slot plus one, or 0 for none. */
struct search_hints {
    uint32_t of_leases, of_places, of_objects; /* its share was full */
    uint32_t of_ender; /* it belonged to the actor that wanted a lease to end */
};

/* An actor exists while it holds a capability. Then its former keys are known, too. */
struct actor {
    struct key key;
    struct key origin; /* zero if it is `key` (actor_origin) */
    uint32_t n_capabilities;
    uint32_t older;         /* the key that this one replaced, or SLOT_NONE */
    uint32_t successor;     /* who holds what it held, SLOT_NONE: the key is in use */
    uint64_t rotated_at_ms; /* 0: in use */
    uint64_t since_height;  /* when the key took this slot; 0 before RULES_LASTING_SEATS */
    bool is_unused;         /* it came under RULES_JOINT, and has signed no bundle since (key.h) */
    bool is_dirty;
    uint32_t next_dirty;
    uint32_t first_list; /* of its live capabilities, in the lowest namespace (actor_first) */
};

/* How the roots share a table: half of it is divided into equal parts, one for each root, and no
 * other can take what is left of them. */
struct root_parts {
    uint32_t each;
    uint32_t n_untaken; /* of all parts together */
};

/* Leases that ended with their session are listed. Those that ended with their capability are
 * searched for, a part of the slots in each block. */
struct lease_cleanup {
    uint32_t first_orphan; /* SLOT_NONE: there is none */
    uint32_t next_slot;
    uint32_t n_left; /* slots to look at; 0: nothing to do */
};

/* A capability that a place counts for. The number tells whether the slot still holds it. */
struct place_charge {
    uint32_t slot;
    uint64_t number;
};

#define PLACE_CHARGES_MAX 3u

/* A waiter. Its id is its key in the table, and follows from `bundle` and `position`. */
struct place {
    struct hash bundle;
    uint64_t position;
    struct key issuer;
    struct hash session; /* zero: none */
    uint64_t ttl_ms;     /* of the lease that it asks for */
    uint64_t since_ms, expires_at_ms;
    bool is_called;
    uint32_t queue;
    uint32_t key; /* of an etcd lock, for which it waits */
    uint32_t n_charges;
    struct place_charge charges[PLACE_CHARGES_MAX]; /* the root first, the payer last */
    uint32_t holder_size;
    uint8_t holder[EVENT_HOLDER_MAX];
};

/* The waiters for one resource, at least one. It has the same key as the resource's lease. */
struct queue {
    uint32_t first, n;
    bool is_due;
    uint32_t next_to_call;   /* SLOT_NONE: no call is under way */
    struct hash released_by; /* the bundle that last released the resource */
    uint32_t space, resource_size;
    uint8_t resource[EVENT_RESOURCE_MAX];
};

struct queues {
    struct table place_table;
    struct place *places;
    struct expiry place_expiry;
    struct ring_link *in_queue;   /* by place */
    struct ring_link *in_session; /* by place: with those of its session, or with the orphans */
    uint32_t first_orphan;        /* places whose session has ended */

    struct table table;
    struct queue *all;
    struct ring_link *in_due, *in_called; /* by queue */
    uint32_t first_due;                   /* their resources may be free */
    uint32_t first_called;

    /* The places that the present block has called or removed, each once. Not a part of the state.
     */
    uint32_t *changed;
    bool *is_changed; /* by place */
    uint32_t n_changed;
};

/* The capabilities that an object counts for, by depth: the root first, its last writer's last. */
struct object_payers {
    uint64_t n_made; /* capabilities at that time: a slot that holds a later one does not count */
    uint32_t n;
    uint32_t slots[DELEGATION_DEPTH_MAX + 1];
};

enum lock_role : uint8_t { LOCK_NONE, LOCK_WAITS, LOCK_HOLDS };

/* Its name and its lease's resource stand together in `names`, where its node in `order` points. */
struct object {
    uint64_t revision, created, n_changes;
    uint32_t size, first_cell; /* of its value */
    uint16_t lease_size;
    uint8_t space;
    bool is_typed;
    bool has_author; /* see object_party.h */
    enum lock_role role;
    uint32_t lock;        /* by `role`, the place or the lease whose `key` it is */
    struct hash digest;   /* hash_bytes of its value */
    struct hash lease_id; /* zero: it has no lease */
    struct object_payers payers;
};

/* All zero, it is empty. */
struct object_ring {
    uint32_t n, first;
};

struct object_author;
struct object_voters;
struct undo_log;

struct objects {
    struct table table;
    struct object *all;
    struct object_author *authors; /* by object */
    struct object_voters *voters;  /* likewise */
    struct names names;
    struct object_cells cells;
    struct name_order order;
    uint32_t roots[NAMESPACES_MAX]; /* of `order` */

    struct ring_link *on_lease;   /* by object */
    struct object_ring *of_lease; /* by lease */
    struct object_ring orphans;   /* their leases have ended */
    uint32_t n_leased;            /* in all these rings */

    uint32_t n_charged, n_cells; /* what counts against the two limits */
    struct root_parts parts, cell_parts;
    struct undo_log *undo; /* not a part of the state */
    uint8_t *scratch;      /* room for one value; likewise */
};

/* The names of keys in one namespace (key_name.h). A root's child, with all below it, may give as
 * many as it leaves free. */
struct named_key {
    struct key key, named_by;
    struct key current; /* what has become of `key` by its own rotations */
    uint64_t branch;    /* as in struct type_origin */
    uint32_t actor;     /* the slot in which `current` was last found; not a part of the state */
    uint32_t size;
    uint8_t name[EVENT_KEY_NAME_MAX];
    struct joint_name member; /* for which `named_by` worked then */
};

struct key_names {
    uint32_t n;
    struct named_key all[KEY_NAMES_MAX];
};

/* Many are hashed at once: a hash of a few bytes costs as much as one of a hundred. */
struct changes {
    size_t size;
    uint8_t bytes[8 * KIB]; /* more than the longest entry */
};

/* See rewind.h. */
struct rewind {
    bool is_open;      /* the next block may be dated before this one */
    uint64_t total_ms; /* how far block time has gone back since genesis */
};

struct heir_changes;
struct newest_anchor;
struct past_session;
struct recovered;
struct tokens;
struct types;
struct validators;

struct authority {
    struct authority_limits limits;
    uint64_t rules;   /* the version that the present block goes by */
    uint64_t time_ms; /* of the present block */
    struct rewind rewind;
    struct slot_seed seed;
    struct hash schemas[EVENT_NONE];
    struct name spaces[NAMESPACES_MAX];
    uint32_t n_spaces;
    uint64_t n_root_changes[NAMESPACES_MAX];
    uint64_t n_root_acts[NAMESPACES_MAX]; /* those of the changes that replaced no root */
    uint64_t spaces_of_t0; /* a bit for each whose roots are all T0's; follows from the roots */

    struct table lease_table;
    struct lease *leases;
    struct names lease_names;
    struct slot_index lease_ids;
    struct expiry lease_expiry; /* when others may have the resource */
    struct lease_cleanup cleanup;
    struct root_parts lease_parts;
    uint64_t time_ahead_max_ms; /* of genesis */
    uint64_t outage_end_ms;     /* the time of the last block that came late (lease_grace.h) */
    struct queues queues;
    struct objects objects;

    struct table capability_table;
    struct capability *capabilities;
    struct names capability_names;
    struct right_hashes *right_hashes; /* by capability; not a part of the state */
    struct search_hints *search_hints; /* likewise */
    struct expiry capability_expiry;
    struct root_parts capability_parts;
    uint32_t first_root;              /* linked by next_sibling, newest first */
    uint32_t first_ended, last_ended; /* to be overwritten */
    uint32_t n_ended;
    uint32_t first_unmarked; /* ended, with children still to be marked */
    uint64_t n_capabilities_made;
    uint32_t n_live;     /* each has an actor's place; the roots of one owner count as one */
    uint32_t busiest[4]; /* by enum share_table (share_busiest); not a part of the state */
    struct promises promises[SHARE_TABLES];
    bool has_ttl_limits; /* false: no capability has one; not a part of the state */

    struct table actor_table;
    struct actor *actors;
    uint32_t n_actors; /* without former keys */
    uint32_t first_dirty;

    struct changeable_parameters parameters;
    uint64_t n_parameter_changes;
    uint64_t wall_clocks;  /* the namespaces that go by them, a bit each */
    uint64_t prefix_reads; /* those that limit reads by prefix, likewise */

    struct nonces nonces;
    struct validators *validators;
    struct recovered *recovered;
    struct tokens *tokens;
    struct types *types;
    struct newest_anchor *anchor;

    /* For lists of earlier heights; not a part of the state. */
    struct undo_log *undo;
    struct heir_changes *heir_changes;
    struct table past_session_table; /* by id */
    struct past_session *past_sessions;

    struct hash root; /* without the changes that are still to be hashed */
    struct changes changes;
};

struct lease_hint;

/* What a LeaseReleased leaves to the next event of its bundle, which may make it a recall. */
struct vacancy {
    bool is_open;
    struct hash resource; /* its lease_key */
    struct hash session;
    uint32_t key;
};

/* One event being executed. */
struct act {
    struct authority *authority;
    uint32_t actor;
    uint32_t space;
    struct span space_name; /* as the bundle has it */
    uint64_t time_ms;
    const struct hash *chain;
    const struct hash *bundle;
    uint64_t position;      /* in the bundle */
    uint64_t number;        /* of the event's record, in its namespace */
    uint64_t bundle_number; /* that of the bundle's first event */
    bool is_unpaid;         /* the bundle's transactions so far cost more than a block may */
    bool is_config;         /* alone in a block that names the next set */
    const union event_payload *payload;
    const struct lease_hint *hint; /* nullptr: none (lease_ahead.h) */
    struct derived *derived;
    struct vacancy *vacancy;
    const struct bundle_view *whole_bundle;
    bool follows_approval; /* the bundle began with a RootActsApproved, whatever its outcome was */
};

/* The version that events are judged by. After a change of the rules it is the new one, although no
 * block has followed that yet. */
static inline uint64_t authority_next_rules(const struct authority *authority)
{
    uint64_t decided = authority->parameters.rules_version;

    return decided > authority->rules ? decided : authority->rules;
}
/* With all that the block has changed. The changed actors have been put before (actor_flush). */
struct hash authority_root(struct authority *authority);

/* SLOT_NONE: the chain has no such namespace. */
uint32_t authority_space(const struct authority *authority, struct span space);
/* False: too many, or no name. One that is there already is good. */
bool authority_add_space(struct authority *authority, struct span space);

static inline bool authority_limits_reads(const struct authority *authority, uint32_t space)
{
    return authority_next_rules(authority) >= RULES_CLOSED_READS ||
           (space != SLOT_NONE && (authority->prefix_reads >> space & 1) != 0);
}

static inline struct span name_span(const struct name *name)
{
    return span_of(name->text, name->size);
}

static inline struct span lease_resource(const struct authority *authority,
                                         const struct lease *lease)
{
    return names_span(&authority->lease_names, lease->names, lease->resource_size);
}

static inline struct span lease_holder(const struct authority *authority, const struct lease *lease)
{
    return names_span(&authority->lease_names, lease->names + lease->resource_size,
                      lease->holder_size);
}

/* `key` is that of a lease or a place. */
static inline void object_set_role(struct authority *authority, uint32_t key, enum lock_role role,
                                   uint32_t lock)
{
    authority->objects.all[key - 1].role = role;
    authority->objects.all[key - 1].lock = lock;
}

static inline struct span capability_id(const struct authority *authority,
                                        const struct capability *capability)
{
    return names_span(&authority->capability_names, capability->names, capability->id_size);
}

static inline struct span capability_rights_text(const struct authority *authority,
                                                 const struct capability *capability)
{
    return names_span(&authority->capability_names, capability->names + capability->id_size,
                      capability->rights_size);
}

static inline struct span capability_prefix(const struct authority *authority,
                                            const struct capability *capability)
{
    return names_span(&authority->capability_names,
                      capability->names + capability->id_size + capability->rights_size,
                      capability->prefix_size);
}

/* Empty unless it is a login (login.h). */
static inline struct span capability_login_name(const struct authority *authority,
                                                const struct capability *capability)
{
    return span_of(capability_prefix(authority, capability).data + capability->prefix_size,
                   capability->login_size);
}

/* Adds a derived record to the namespace. */
void authority_derive(const struct authority *authority, struct derived *derived, uint32_t space,
                      enum event_type type, const union event_payload *payload);

/* What the entry is called in the root: H(tag, namespace, name). */
struct hash entry_key(const char *tag, struct span space, struct span name);
/* The entry is new, or has changed. */
void authority_put(struct authority *authority, const struct hash *key, const struct writer *value);
void authority_remove(struct authority *authority, const struct hash *key);

#endif
