/*
 * snapshot - what a plan needs to know of a namespace, as the validators have told it.
 *
 * Only snapshot_read asks anybody. All texts live as long as the snapshot.
 */
#ifndef APM2_CLI_SNAPSHOT_H
#define APM2_CLI_SNAPSHOT_H

#include "common/platform/governance/proposal.h"
#include "common/platform/schema/definition_json.h"
#include "common/pure/base/hash.h"
#include "services/cli/consortium/terms.h"
#include "services/cli/line/say.h"
#include "common/pure/governance/limit.h"

/* A capability. A child of the root is called a branch. */
struct held {
    const char *id, *parent;
    uint64_t depth;
    struct terms terms;
    struct key subject;
    bool is_live;
    uint64_t expires_ms;        /* 0: never */
    uint64_t n_leases, n_below; /* with all below it; released leases do not count */
    const char *member;         /* "": none */
    struct key approved_key;    /* of a branch: the key that T0 gave it to; zero: T0 did not */
    const struct held *branch;  /* above it, or itself; nullptr: none is known */
};

struct held_lease {
    const char *resource, *holder;
    const struct held *payer; /* nullptr: it was granted after the capabilities were read */
    struct hash id, session;  /* zero: it has no session */
    struct key issuer;
    uint64_t ttl_ms; /* that it, or its session, got the last time */
};

struct held_type {
    const char *prefix;
    struct definition *definition; /* the version in force */
    bool is_of_t0;
};

struct held_object {
    const char *name;
    const char *member; /* to which it belongs; "": none, or the rules know of none */
    const char *payer;  /* the member that it is charged to, if that was asked for; "": none */
    struct key creator; /* zero: it has no type */
    uint64_t created, revision;
    bool has_lease;
    bool awaits_creator; /* a step that only its creator may take starts from its state */
};

struct held_rotation {
    struct key from, to;
};

struct snapshot {
    const char *space;
    bool is_joint, is_confirmed;
    bool reads_by_prefix;
    bool is_partial; /* it lacks what other members keep below their private prefixes and grants */
    uint64_t n_root_changes;
    uint64_t rules, block_cost_max; /* the cluster's parameters */
    uint64_t n_free_places;         /* for capabilities, in all namespaces together */
    struct held_limit {
        uint64_t value, n_used;
        uint64_t n_promised, n_unused; /* by the quotas of all joint namespaces */
    } limits[LIMITS];
    struct electors electors;
    json_t *voids; /* see void_list.h; `kept` owns it */
    size_t n_held, n_leases, n_types, n_rotations;
    struct held *held; /* sorted by depth, and then by id */
    size_t n_branches;
    struct held *branches; /* a part of `held` */
    struct held_lease *leases;
    struct held_type *types;
    struct held_rotation *rotations; /* those that the cluster remembers */
    size_t n_names_in_use;           /* of keys that hold a capability here */
    size_t n_objects;
    struct held_object *objects; /* only those that snapshot_read_objects was asked for */
    json_t *names;               /* by key in hex */
    json_t *name_members;        /* likewise: the member that has chosen the name */
    json_t *key_members;         /* likewise: the answers of snapshot_read_member */
    json_t *index;               /* by id: the place in `held` */
    json_t *kept;                /* owns the texts */
};

/* SNAPSHOT_CAPABILITIES has only those and the parameters, and SNAPSHOT_WORK adds the leases. */
enum snapshot_extent {
    SNAPSHOT_CAPABILITIES,
    SNAPSHOT_WITHOUT_LEASES,
    SNAPSHOT_WORK,
    SNAPSHOT_ALL
};

/* f + 1 validators confirm the reads if an actor's key is at hand. Release the snapshot also after
 * a failure. */
[[nodiscard]] enum apm_err snapshot_read(const struct target *target, const char *space,
                                         enum snapshot_extent extent, struct snapshot *snapshot,
                                         struct command_error *ret_error);
/* Asks for which member the key works. A partial snapshot does not show that otherwise. */
[[nodiscard]] enum apm_err snapshot_read_member(const struct target *target, const struct key *key,
                                                struct snapshot *snapshot,
                                                struct command_error *ret_error);
void snapshot_release(struct snapshot *snapshot);

/* Sorts `held`, and finds the branches. */
void snapshot_link(struct snapshot *snapshot);

/* nullptr: there is none. */
const struct held *snapshot_find(const struct snapshot *snapshot, const char *id);
const struct held_type *snapshot_type(const struct snapshot *snapshot, const char *prefix);
/* The branch that gives the key a vote at this prefix, or else one that did. The key may be its
 * holder, or the one that T0 gave it to. */
const struct held *snapshot_seat(const struct snapshot *snapshot, const char *prefix,
                                 const struct key *key);
/* The member of one of the key's live capabilities. "": there is none. */
const char *snapshot_member(const struct snapshot *snapshot, const struct key *key);
/* "": the key has no name. */
const char *snapshot_name(const struct snapshot *snapshot, const struct key *key);

/* The key that stands for this one after its holder's own rotations. It is zero for a former key
 * whose successor holds nothing any more. */
struct key snapshot_holder(const struct snapshot *snapshot, const struct key *key);

/* Does the cluster remember this key through any number of its holder's rotations? */
bool snapshot_is_first_key(const struct snapshot *snapshot, const struct key *key);

static inline struct hash_text key_hex(const struct key *key)
{
    struct hash_text out;

    hex_encode(key->b, sizeof(key->b), out.text);
    return out;
}

#endif
