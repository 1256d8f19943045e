/*
 * authority - who holds which lease and capability: the state that blocks change.
 *
 * Pure: no clock, allocation or I/O; time is block time. All memory is one arena handed over
 * at init, and pages that hold nothing are never touched. Parameters limit the state: whatever
 * would exceed the limits is rejected (STATE_FULL). Only execute.h changes the state, block
 * by block; all others read it.
 *
 * Views borrow from the state and are valid until the next block is executed.
 */
#ifndef APM2_AUTHORITY_H
#define APM2_AUTHORITY_H

#include "common/pure/base/err.h"
#include "common/pure/cert/epoch_proof.h"
#include "common/pure/event/bundle.h"
#include "common/pure/event/event.h"
#include "common/pure/event/outcome.h"
#include "common/pure/event/rights.h"
#include "common/pure/governance/binding.h"
#include "common/pure/governance/limit.h"
#include "common/pure/governance/parameter.h"
#include "common/pure/ledger/ledger.h"
#include "common/pure/stream/eras.h"
#include "services/consensus/authority/base/arena.h"
#include "common/pure/event/joint.h"

/* Parameters; 0 = the default. T0 may raise all but `expiry_heights_max`. */
struct authority_limits {
    uint32_t leases;             /* 65,536 */
    uint32_t capabilities;       /* 16,384, ended ones included while there is room */
    uint32_t actors;             /* 4,096 */
    uint32_t expiry_heights_max; /* BUNDLE_EXPIRY_HEIGHTS_MAX, which is also the most */
    /* What the arena has address space for; at least the limit of genesis. They change no result,
     * but a state that outgrows them cannot be executed (struct arena_host). */
    uint32_t leases_reserved, capabilities_reserved, actors_reserved;
    /* The same for objects. Every chain begins with the defaults; only tests set less. */
    uint32_t objects, object_cells, objects_reserved, object_cells_reserved;
};

/* A root capability: an actor's rights in a namespace, without expiry. */
struct authority_grant {
    struct span id;
    struct key actor;
    struct span space;
    struct rights rights;
};

/* The schema of an event type. It is in force once the rules of its type are (event_rules). */
struct authority_schema {
    struct span type;
    struct hash digest;
};

struct authority_genesis {
    struct authority_limits limits;
    /* How far block time may be ahead of the voters' clocks (VOTE 6). Others get a resource so much
     * after its lease has expired. */
    uint64_t time_ahead_max_ms;
    uint64_t created_ms;
    const struct authority_grant *grants; /* namespaces are those named here, and kernel */
    uint32_t n_grants;
    const struct authority_schema *schemas;
    uint32_t n_schemas;
    const struct span *cards; /* of the validators: card records, in the order of their ids */
    uint32_t n_cards;
    const struct t0_set *t0; /* nullptr: nobody */
    struct changeable_parameters parameters;
    const struct arena_host *arena_host; /* nullptr: the whole arena is usable */
};

struct authority;

#define DELEGATION_DEPTH_MAX 16u
/* Live capabilities of one actor in one namespace, below one root: those that were cut from the
 * root directly, those from one of the root's delegates, and those from all delegates together. */
#define CAPABILITIES_OF_ROOT_MAX 64u
#define CAPABILITIES_OF_DELEGATE_MAX 32u
#define CAPABILITIES_DELEGATED_MAX 256u

/* ---- what admission asks ---- */

/* Why a bundle would certainly be rejected. The code APPLIED promises nothing. The texts are valid
 * until the next bundle is judged. */
struct authority_refusal {
    enum outcome code;
    uint32_t event;     /* which of its events; n_events when the bundle itself */
    const char *field;  /* of its payload, or of the bundle itself; "" when none */
    const char *reason; /* what is wrong with it, "" when the code says all */
};

/* Judges a bundle for the block at `height` or a later one. */
struct authority_refusal authority_admit(const struct authority *authority,
                                         const struct bundle_view *bundle, uint64_t height);

/* The same for the bundle's body alone: its actor, expiry height and nonce. */
enum outcome authority_judge(const struct authority *authority, const struct wire_bundle_body *body,
                             uint64_t height);

/* The height at which a bundle with this actor and nonce took effect; 0: none that is
 * remembered. */
uint64_t authority_used_at(const struct authority *authority, const struct key *actor,
                           uint64_t nonce);

/* Does the actor hold a live capability for this type (and resource, or none)? */
struct authority_question {
    struct span space;
    struct key actor;
    enum event_type type;
    struct span resource; /* size 0: not about a resource */
    uint64_t time_ms;
};
bool authority_may(const struct authority *authority, const struct authority_question *question);

/* Zero when the type has none. */
struct hash authority_schema_of(const struct authority *authority, enum event_type type);

/* In force now, and how often they were changed since genesis. */
const struct changeable_parameters *authority_parameters(const struct authority *authority);
uint64_t authority_parameter_changes(const struct authority *authority);
uint32_t authority_limit(const struct authority *authority, enum limit limit);
/* Are observations there stamped by wall clocks, rather than by hybrid ones? */
bool authority_has_wall_clock(const struct authority *authority, struct span space);

/* Of the newest executed block; 0: there is none. */
uint64_t authority_time_ms(const struct authority *authority);
/* May the next block be dated before it (CLOCK 6)? */
bool authority_rewinds(const struct authority *authority);

bool authority_has_space(const struct authority *authority, struct span space);
bool authority_is_joint(const struct authority *authority, struct span space);
/* The member for which a key or its successor works, and the one whose capability pays for a lease.
 * The name is empty if there is none. */
struct joint_name authority_member_of_key(const struct authority *authority, struct span space,
                                          const struct key *key);
struct joint_name authority_member_of_lease(const struct authority *authority,
                                            const struct hash *id);
/* How often T0 has replaced a root of the namespace, or approved its acts. */
uint64_t authority_root_changes(const struct authority *authority, struct span space);

/* ---- the validators ---- */

/* The set after the newest executed block. */
void authority_members(const struct authority *authority, struct members *ret_members);

/* In force after the newest executed block. */
const struct t0_set *authority_t0(const struct authority *authority);

/* Has T0 voided the proposal with this id? */
bool authority_is_void(const struct authority *authority, const struct hash *proposal);
/* Is a proposal with this expiry bound to a T0 set that has been replaced? */
bool authority_is_bound_to_former_t0(const struct authority *authority, uint64_t expires_at_ms);
/* The ids of the void proposals, and the T0 sets that were replaced under RULES_VOIDING: start with
 * *cursor = 0. */
bool authority_next_void(const struct authority *authority, uint32_t *cursor,
                         struct hash *ret_proposal);
bool authority_next_former_t0(const struct authority *authority, uint32_t *cursor,
                              struct binding *ret_binding);

/* Changes with every card that comes or goes. */
uint64_t authority_cards_version(const struct authority *authority);

struct card_view {
    struct span card; /* a card record; size 0: a recovery added it without one */
    struct member member;
    bool is_candidate;
    uint64_t expires_at_ms; /* a candidate's: it takes its place before, or never */
};

/* The validators in the order of their ids, then the candidates: start with *cursor = 0. */
bool authority_next_card(const struct authority *authority, uint32_t *cursor,
                         struct card_view *ret_card);

/* May somebody with this card (a card record) become a validator, if T0 approves? APPLIED: yes. */
enum outcome authority_judge_card(const struct authority *authority, struct span card);

/* Would a config block of this height and time, with this bundle alone, change the set? APPLIED:
 * ret_next is the set that it makes. */
enum outcome authority_judge_change(const struct authority *authority,
                                    const struct bundle_view *bundle, uint64_t height,
                                    uint64_t time_ms, struct members *ret_next);

/* ---- what operators ask ---- */

struct lease_view {
    struct hash id;
    uint64_t number;     /* of the record that granted it */
    uint64_t token;      /* a later grant has a higher one */
    struct hash session; /* the lease that this one ends with; zero: none */
    uint32_t n_members;  /* leases that end with this one */
    struct span space, resource, holder;
    struct span capability;   /* the id of the one that it counts for */
    struct joint_name member; /* of that capability */
    struct key issuer;
    uint64_t issued_at_ms, renewed_at_ms;
    uint64_t expires_at_ms; /* the holder stops then, by its own clock */
    uint64_t free_at_ms;    /* others get the resource once block time is here */
    uint64_t over_at_ms;    /* reads leave it out from then on; later only if it may get grace */
    uint64_t ttl_ms;        /* what it, or its session, got the last time */
    uint64_t n_renewals;
    bool is_provisional; /* granted to a waiter that has not claimed it; ttl_ms is what it asked for
                          */
};

enum token_origin {
    TOKEN_OF_RECORD, /* which need not exist yet, nor be a grant */
    TOKEN_CUT,       /* only history that is lost can have granted it */
    TOKEN_FORGOTTEN, /* it is from too many jumps ago */
};

/* Which record a token of the namespace stands for. */
enum token_origin authority_find_token(const struct authority *authority, struct span space,
                                       uint64_t token, uint64_t *ret_number);
/* Whether it was granted before the last recovery. */
bool authority_is_lease_recovered(const struct authority *authority,
                                  const struct lease_view *lease);
/* Where the tokens of the namespace, which exists (MUST), have jumped. */
void authority_list_eras(const struct authority *authority, struct span space,
                         struct eras *ret_eras);
/* What a token exceeds its record's number by. A `revisions=N` that is due counts already. */
uint64_t authority_token_offset(const struct authority *authority);

enum capability_state { CAPABILITY_LIVE, CAPABILITY_ENDED_REVOKED, CAPABILITY_ENDED_EXPIRED };

struct capability_view {
    struct span space, id, parent; /* parent: size 0 for a root, or when it is gone */
    struct key subject, granter;
    struct rights rights;
    struct span resource_prefix; /* size 0: any */
    uint64_t expires_at_ms;      /* 0: never */
    uint64_t made_at_ms;         /* block time; 0: genesis */
    uint32_t depth;
    enum capability_state state;
    uint32_t leases_max;       /* 0: no limit of its own */
    uint32_t n_leases;         /* issued with it or with one below it */
    uint32_t actors_max;       /* 0: no limit of its own */
    uint32_t n_actors;         /* live capabilities below it: each counts as an actor */
    uint64_t lease_ttl_max_ms; /* 0: no limit */
    struct joint_name member;
    /* The key to which T0 gave a child of a joint root; zero for other capabilities. If the subject
     * differs, it descends from this key by its own rotations. */
    struct key approved_key;
};

bool authority_find_lease(const struct authority *authority, struct span space,
                          struct span resource, struct lease_view *ret_lease);
/* The lease that the event at `position` of a bundle is about. Quicker if the event has made it. */
bool authority_find_lease_at(const struct authority *authority, const struct bundle_view *bundle,
                             uint32_t position, struct span event, struct lease_view *ret_lease);
bool authority_find_capability(const struct authority *authority, struct span space, struct span id,
                               struct capability_view *ret_capability);

/* The capability whose full share keeps the actor from issuing this lease or, if the type is not
 * LeaseIssued, from granting any capability. False: none does. */
bool authority_find_full_share(const struct authority *authority,
                               const struct authority_question *question,
                               struct capability_view *ret_capability);

/* The longest prefix among the actor's capabilities that allow the lease, in bytes. Those that
 * stand below the payer's giver do not count: they add nothing, and anybody can grant one. False:
 * no capability allows it. */
bool authority_find_scope(const struct authority *authority,
                          const struct authority_question *question, uint32_t *ret_bytes);

/* The longest ttl that the actor may ask for. 0: no capability allows the lease. */
uint64_t authority_longest_ttl_ms(const struct authority *authority,
                                  const struct authority_question *question);

/* The roots of a namespace, newest first: start with *cursor = 0. */
bool authority_next_root(const struct authority *authority, struct span space, uint32_t *cursor,
                         struct capability_view *ret_capability);

/* All of one namespace, in no particular order: start with *cursor = 0. One call may pass over
 * millions of slots, so these are not for a node's event loop. */
bool authority_next_lease(const struct authority *authority, struct span space, uint32_t *cursor,
                          struct lease_view *ret_lease);
bool authority_next_capability(const struct authority *authority, struct span space,
                               uint32_t *cursor, struct capability_view *ret_capability);

/* Where an actor's authority comes from. Delegation only goes downwards. */
enum actor_tier {
    ACTOR_TIER_NONE, /* holds nothing now */
    ACTOR_TIER_2,    /* a root capability, from genesis */
    ACTOR_TIER_3,    /* delegated ones only */
};

struct actor_view {
    struct key key;
    enum actor_tier tier;
    uint32_t n_capabilities; /* live ones, in all namespaces */
    bool is_rotated;
    struct key successor;   /* when it is */
    uint64_t rotated_at_ms; /* likewise */
};

bool authority_find_actor(const struct authority *authority, const struct key *key,
                          struct actor_view *ret_actor);
/* All of them, in no particular order: start with *cursor = 0. */
bool authority_next_actor(const struct authority *authority, uint32_t *cursor,
                          struct actor_view *ret_actor);

/* Does it hold a live capability in the namespace at that time, whatever for? */
bool authority_holds_in(const struct authority *authority, const struct key *key, struct span space,
                        uint64_t time_ms);
/* The same for any namespace. A key whose capabilities have all expired stays an actor until a
 * block ends them, and an idle chain makes no block. */
bool authority_holds_any(const struct authority *authority, const struct key *key,
                         uint64_t time_ms);
/* lookup/read_right.h decides what a key may read there. */
bool authority_reads_by_prefix(const struct authority *authority, struct span space);

/* A number that all actors below one delegate have in common, by the capability that would pay. A
 * root's owner has one of its own; UINT32_MAX: the key holds nothing. */
uint32_t authority_branch_of(const struct authority *authority, const struct key *key);

struct authority_counts {
    uint32_t leases, capabilities, actors, namespaces;
    uint32_t actor_places; /* what counts against limits.actors: live capabilities do, too */
    uint32_t waiters, waiters_max;
    uint32_t objects, object_cells;
    struct authority_limits limits;
};
struct authority_counts authority_count(const struct authority *authority);

#endif
