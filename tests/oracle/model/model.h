/*
 * model - the control plane as the manual describes it, for tests to compare the product with.
 *
 * model_apply takes the state after one block and the events of the next, and computes each
 * outcome, each derived record and the next state. States are immutable and are never freed, so a
 * test can keep all of them. Every count and every search is a plain loop over a table.
 *
 * The model uses the product's codecs and its reader of definitions, and nothing of authority/.
 */
#ifndef APM2_ORACLE_MODEL_H
#define APM2_ORACLE_MODEL_H

#include "common/pure/event/bundle.h"
#include "common/pure/event/outcome.h"
#include "common/pure/governance/limit.h"
#include "common/pure/object/object_fact.h"
#include "common/pure/read/row.h"
#include "common/pure/schema/definition.h"

#define TABLE(type)                                                                                \
    struct {                                                                                       \
        uint32_t n;                                                                                \
        type *at;                                                                                  \
    }
#define EACH(entry, table)                                                                         \
    for (typeof(*(table).at) *entry = (table).at; entry != (table).at + (table).n; entry++)
#define INDEX(table, entry) ((uint32_t)((entry) - (table).at))
/* In place of an index into a table. */
#define MODEL_NONE UINT32_MAX

struct model_space {
    struct span name;
    uint64_t n_records, n_root_changes;
    bool has_replaced_root;
    bool has_wall_clock, reads_by_prefix;
    bool awaits_members; /* the next block gives them to its objects */
};

struct model_actor {
    struct key key;
    struct key origin;    /* the first key of its actor */
    struct key successor; /* zero: the key is in use */
    uint64_t rotated_ms;
    bool is_unused; /* it became an actor under rules 5, and has done nothing since */
};

/* Capabilities keep their index for ever, so a lower index means an older capability. */
struct model_capability {
    uint32_t space, parent, depth;
    struct span id, prefix;
    struct span rights; /* sorted, with a blank between two */
    struct key subject, granter;
    uint64_t expires_ms, leases_max, actors_max, lease_ttl_max_ms;
    uint32_t state; /* ROW_LIVE, ROW_REVOKED or ROW_EXPIRED */
    /* It has left its subject. For the descendants of a revoked one, that happens a block later. */
    bool is_removed;
    enum { AWAITS_NOTHING, AWAITS_DESCENDANTS, AWAITS_PERHAPS } awaits;
    bool is_forgotten;
    uint64_t needed_height; /* the last block after which something still depended on it */
    struct key releaser;    /* zero unless it was revoked with release_leases */
    uint32_t n_at_release;  /* only the capabilities of that moment can inherit its leases */
    struct span member;     /* of a child of the root */
    struct key approved_key;
    struct span login_name, identity; /* empty unless it is a login */
    uint64_t made_ms;
};

struct model_lease {
    uint32_t space, payer;
    struct span resource, holder;
    struct hash id, session;
    struct key issuer;
    uint64_t seq, token, issued_ms, renewed_ms, expires_ms, n_renewals;
    uint64_t unclaimed_ttl_ms; /* not 0: the grant is provisional */
    uint64_t grace_ms;         /* by which grace has postponed the hand-over */
    uint64_t ttl_max_ms;       /* that a session keeps for its leases; 0: none */
    bool wants_grace, is_released_by_t0;
    struct span key;       /* the name of its lock's key or stand-in; empty: none */
    struct hash key_lease; /* to which that is bound; zero for a stand-in */
    bool has_lost_key, is_last_term;
    bool is_stray;    /* its session was settled to make room for it */
    bool must_settle; /* before the present pass over ended leases is complete */
};

/* The table has the waiters of all queues in the order of their arrival. */
struct model_waiter {
    uint32_t space, payer;
    struct payload_LeaseIssued asked;
    struct hash id;
    struct key issuer;
    uint64_t since_ms, expires_ms;
    bool is_called;
    struct span key; /* for which it waits; empty: none */
};

/* What the present block has done to a resource that has waiters. */
struct model_queue {
    uint32_t space;
    struct span resource;
    uint64_t ticket; /* not 0: the resource has become free, and lower tickets are served first */
    struct hash released_by;
    bool calls_waiters;
};

/* Who acted. The key is zero if that is not kept. */
struct model_party {
    struct key key;
    struct span member, login;
};

/* An event that reached its handler, and who signed it. */
struct model_signing {
    const struct model_signing *earlier;
    uint32_t space;
    uint64_t height;
    struct model_party party;
};

/* The table is sorted by name. */
struct model_object {
    uint32_t space, payer;
    struct object_fact fact;
    struct span type_prefix; /* empty for a plain object */
    struct key requester;
    /* Under rules 5, the present keys of the two actors. Zero once that actor is forgotten. */
    struct key creator_now, requester_now;
    uint64_t entered_ms;
    struct span member; /* to which it belongs */
    struct model_party author;
    const struct model_party *voters; /* by approver; nullptr: none has voted */
};

/* What an approver's vote rests on. */
struct model_seat {
    enum { RESTS_ON_LIST, RESTS_ON_ANY, RESTS_ON_CAPABILITY, RESTS_ON_POLICY } kind;
    uint32_t capability;
    uint64_t since; /* a yes on an object with a lower revision is void */
};

struct model_version {
    uint32_t space, number;
    struct span prefix;
    struct hash digest;
    const struct definition *definition;
    uint32_t compatible_since, votes_since; /* numbers of versions */
    struct key registrant;
    uint32_t branch; /* the root, or its child, below which it was registered */
    struct span member;
    uint64_t time_ms, height, seq;
    struct key holders[DEFINITION_APPROVERS_MAX]; /* of the seats */
    struct model_seat seats[DEFINITION_APPROVERS_MAX];
    struct model_consent {
        struct hash digest;
        uint64_t time_ms;
    } consents[DEFINITION_APPROVERS_MAX], proposal;
};

struct model_name {
    uint32_t space;
    struct key key, named_by;
    struct span name;
    struct key key_now;
};

struct model_record {
    uint32_t space;
    uint64_t seq;
    struct span type;
    enum outcome outcome;
    struct hash bundle; /* zero for a derived record */
};

/* What a watch has to tell. */
struct model_change {
    enum model_change_kind {
        LEASE_IS_GRANTED,
        LEASE_IS_RELEASED,
        LEASE_IS_EXPIRED,
        OBJECT_IS_PUT,
        OBJECT_IS_DELETED,
        OBJECT_IS_EXPIRED,
    } kind;
    uint32_t space;
    uint64_t seq;
    struct model_lease lease;
    bool names_party; /* of a grant */
    struct span member;
    struct object_fact object; /* with the revision of the change */
};

/* A void proposal or a replaced T0 set, and since when. */
struct model_taken_back {
    struct hash id;
    uint64_t at_ms;
};

/* X(name, entry). Records and changes are only those of the newest block. */
#define MODEL_TABLES(X)                                                                            \
    X(spaces, struct model_space)                                                                  \
    X(actors, struct model_actor)                                                                  \
    X(capabilities, struct model_capability)                                                       \
    X(leases, struct model_lease)                                                                  \
    X(waiters, struct model_waiter)                                                                \
    X(queues, struct model_queue)                                                                  \
    X(objects, struct model_object)                                                                \
    X(versions, struct model_version)                                                              \
    X(names, struct model_name)                                                                    \
    X(voids, struct model_taken_back)                                                              \
    X(former_t0, struct model_taken_back)                                                          \
    X(records, struct model_record)                                                                \
    X(changes, struct model_change)

/* What only a test knows about a joint namespace, for the invariant in interference.c. */
struct model_companies {
    const char *space;
    struct span (*of_key)(const struct key *key);     /* the one that can sign with it */
    struct span (*of_private_name)(struct span name); /* empty for a shared name */
};

struct model_parameters {
    const struct model_companies *companies; /* may be nullptr */
    uint64_t rules_version, reads_open, time_ahead_max_ms, expiry_heights_max;
    uint64_t created_ms;
    uint64_t limits[LIMITS];
    struct span t0_keys;
    uint64_t t0_threshold;
    const struct hash *schemas; /* by event type */
};

#define REVISIONS_END UINT64_C(100000000000000) /* revisions=N has at most 14 digits */

struct model {
#define MODEL_TABLE(name, entry) TABLE(entry) name;
    MODEL_TABLES(MODEL_TABLE)
#undef MODEL_TABLE
    struct model_parameters parameters;
    const struct model_nonce *nonces;
    const struct model_minute *minutes;
    uint64_t lasting_from; /* the first expiry height at which request ids last; 0: none yet */
    const struct model_signing *signings; /* the newest first */
    uint64_t height, time_ms, rules;      /* of the newest block */
    uint64_t rewound_ms;                  /* in all */
    uint64_t n_parameter_changes, token_offset, outage_end_ms;
    bool raises_revisions;  /* with the next block */
    uint32_t backed_tables; /* these two are for quota_check.c */
    uint64_t n_type_parts;
    uint64_t chosen_revisions;     /* the N of the last revisions=N */
    uint64_t pace_offset, pace_ms; /* where the pace begins (LEAP 4) */
    uint64_t raised_offset;        /* after T0's last raise, without later leaps */
    uint64_t recovered_offset;     /* after the last recovery; older leases get no grace */
};

/* ---- making states ---- */

struct model_root {
    struct span space, id, rights;
    struct key owner;
};

/* Borrows what the parameters and the roots point to. */
const struct model *model_new(const struct model_parameters *parameters,
                              const struct model_root *roots, uint32_t n_roots);

/* A block, and what the product has made of it. */
struct model_block {
    const struct wire_header *header;
    const struct bundle_view *bundles;
    uint32_t n_bundles;
    struct span outcomes;      /* as in common/pure/ledger/records.h */
    const uint64_t *revisions; /* by event */
    /* Says how the product's state differs from this one, or returns nullptr. */
    const char *(*compare)(const struct model *model, const void *context);
    const void *context;
    /* Does the product still store this capability? It only decides which choice is tried first. */
    bool (*stores)(const struct model *model, const struct model_capability *capability,
                   const void *context);
    bool begins_recovery; /* it is the first block of a recovery's epoch, under the same rules */
};

/* Returns the next state, or nullptr and the difference if the manual does not allow the result. */
const struct model *model_apply(const struct model *before, const struct model_block *block,
                                const char **ret_difference);

/* ---- reading them. A search that fails returns nullptr or MODEL_NONE. ---- */

uint32_t model_space(const struct model *model, struct span name);
struct model_actor *model_actor(const struct model *model, const struct key *key);
/* The key that speaks for this one now, which is itself unless it was rotated. */
struct key model_newest_key(const struct model *model, const struct key *key);
/* The key that acts for the creator of a typed object, and for its last requester. */
struct key model_creator(const struct model *model, const struct model_object *object);
struct key model_requester(const struct model *model, const struct model_object *object);
struct model_capability *model_capability(const struct model *model, uint32_t space,
                                          struct span id);
struct model_lease *model_lease(const struct model *model, uint32_t space, struct span resource);
struct model_object *model_object(const struct model *model, uint32_t space, struct span name);
/* A `number` of 0 means the newest version, even of a type that has left its prefix. */
struct model_version *model_version(const struct model *model, uint32_t space, struct span prefix,
                                    uint64_t number);
/* The version in force of the type that governs the name. */
struct model_version *model_type(const struct model *model, uint32_t space, struct span name);

bool model_is_t0(const struct key *key);
bool model_is_joint(const struct model *model, uint32_t space);
/* These three are empty where there is no member. */
struct span model_member_of(const struct model *model, uint32_t capability);
struct span model_member_of_key(const struct model *model, uint32_t space, const struct key *key);
struct span model_member_of_lease(const struct model *model, const struct model_lease *lease);

/* A key wants to do something. */
struct model_need {
    struct key key;
    uint32_t space;
    struct span right; /* empty: any live capability will do */
    struct span name;  /* empty: it is about no resource */
};

bool model_may(const struct model *model, struct model_need need);

/* The row of the entry with this index, as a client reads it. False: the entry is not listed in
 * this namespace. Reads leave out a lease from the row's `over_at_ms` on. */
bool model_row(const struct model *model, enum row_table table, uint32_t space, uint32_t index,
               struct row *ret_row);
/* An ended capability loses its parent with its last lease. */
bool model_has_parent(const struct model *model, uint32_t capability);
uint32_t model_count_rows(const struct model *model, enum row_table table);

/* How much of a limit is in use. */
uint64_t model_count_used(const struct model *model, enum limit limit);
/* When others may have the resource, whatever its session does. */
uint64_t model_free_ms(const struct model *model, const struct model_lease *lease);

/* When an idle cluster has to make its next block. */
struct model_next_block {
    uint64_t time_ms; /* 0: never */
    bool may_be_at_once;
};

struct model_next_block model_next_block(const struct model *model);

/* A typed object as proofs and approval calls show it: without the votes that have become void. */
struct model_request {
    struct span state;
    struct definition_approvers approvers;
    uint64_t yes, no; /* a bit for each of these approvers */
};

struct model_request model_request(const struct model *model, const struct model_object *object);
/* Their keys, one behind the other. */
struct span model_list_voters(struct definition_approvers approvers, uint64_t bits);
/* `i` is an index into the version's approvers. */
const struct model_seat *model_seat(const struct model *model, const struct model_version *version,
                                    uint32_t i);
bool model_has_vote(const struct model *model, const struct model_version *version, uint32_t i);
bool model_consents(const struct model *model, const struct model_version *version, uint32_t i,
                    const struct hash *digest);

/* ---- texts ---- */

#define NO_NAME ((struct span){nullptr, 0})
/* The arguments for "%.*s". */
#define SPAN_ARGS(span) (int)(span).size, (span).size > 0 ? (const char *)(span).data : ""

static inline bool span_begins(struct span name, struct span prefix)
{
    return name.size >= prefix.size && span_eq(span_of(name.data, prefix.size), prefix);
}

static inline int span_order(struct span a, struct span b)
{
    const size_t shared = a.size < b.size ? a.size : b.size;
    const int order = shared > 0 ? memcmp(a.data, b.data, shared) : 0;

    return order != 0 ? order : u64_cmp(a.size, b.size);
}

/* An empty `to` means that the range has no end. */
static inline bool span_is_between(struct span name, struct span from, struct span to)
{
    return span_order(name, from) >= 0 && (to.size == 0 || span_order(name, to) < 0);
}

bool model_is_void(const struct model *model, const struct hash *proposal);
struct hash model_t0_digest(const struct model *model);
/* The time with the set's mark in the second or minute around `time_ms`. */
uint64_t model_marked_time(const struct hash *t0, uint64_t unit_ms, uint64_t time_ms);

/* A copy that is never freed, with a zero byte behind it. */
struct span model_copy(struct span bytes);
/* A text in quotes, or the beginning of a key or an id in hex. */
const char *model_shorten(struct span bytes);
/* An event on one line. */
const char *model_describe(struct span type, struct span payload);

#endif
