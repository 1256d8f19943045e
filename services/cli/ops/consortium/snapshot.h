/*
 * snapshot - the current state of a namespace, as far as a plan needs it.
 *
 * A command fills it with snapshot_read, and passes it to a plan, a forecast or the export. Only
 * the snapshot_read functions ask the cluster. All texts live as long as the snapshot.
 */
#ifndef APM2_CLI_SNAPSHOT_H
#define APM2_CLI_SNAPSHOT_H

#include "common/platform/governance/proposal.h"
#include "common/platform/schema/definition_json.h"
#include "common/pure/base/hash.h"
#include "services/cli/ops/consortium/terms.h"
#include "services/cli/ops/base/error.h"
#include "services/cli/ops/base/target.h"
#include "common/pure/governance/limit.h"

/* A capability. One that the root has granted directly is called a *branch*. */
struct snapshot_capability {
    const char *id, *parent;
    uint64_t depth;
    struct terms terms;
    struct key subject;
    bool is_live;
    uint64_t expires_ms;        /* 0: never */
    uint64_t n_leases, n_below; /* including all below it; released leases do not count */
    const char *member;         /* "": none */
    struct key approved_key;    /* for a branch: the key that T0 granted it to; zero: T0 did not */
    const struct snapshot_capability *branch; /* above it, or itself; nullptr: not known */
};

struct snapshot_lease {
    const char *resource, *holder;
    const struct snapshot_capability *payer; /* nullptr: newer than the list of capabilities */
    struct hash id, session;                 /* `session` is zero if it has none */
    struct key issuer;
    uint64_t ttl_ms; /* of its last grant or renewal, or of its session's */
};

struct snapshot_type {
    const char *prefix;
    struct definition *definition; /* the version in force */
    bool is_of_t0;
};

struct snapshot_object {
    const char *name;
    const char *member; /* the one that it belongs to; "": none, or not known */
    const char *payer;  /* the member that it is charged to; "": none, or not read */
    struct key creator; /* zero: it has no type */
    uint64_t created, revision;
    bool has_lease;
    bool awaits_creator; /* a step that only its creator may take starts from its current state */
};

struct snapshot_rotation {
    struct key from, to;
};

struct snapshot {
    const char *space;
    bool is_joint, is_confirmed;
    bool reads_by_prefix;
    bool is_partial; /* the reading key cannot see other members' private names and workers */
    uint64_t n_root_changes;
    uint64_t rules, block_cost_max; /* the cluster's parameters */
    uint64_t n_free_slots;          /* for capabilities, in all namespaces together */
    struct snapshot_limit {
        uint64_t value, n_used;
        uint64_t n_promised, n_unused; /* by the quotas of all joint namespaces */
    } limits[LIMITS];
    struct electors electors;
    json_t *voids; /* see void_list.h; `texts` owns it */
    size_t n_capabilities, n_leases, n_types, n_rotations;
    struct snapshot_capability *capabilities; /* sorted by depth, and then by id */
    size_t n_branches;
    struct snapshot_capability *branches; /* a part of `capabilities` */
    struct snapshot_lease *leases;
    struct snapshot_type *types;
    struct snapshot_rotation *rotations; /* those that the cluster remembers */
    size_t n_names_in_use;               /* the names of keys that hold a capability here */
    size_t n_objects;
    struct snapshot_object *objects; /* only those that snapshot_read_objects was asked for */
    json_t *names;                   /* maps a key in hex to its name */
    json_t *name_members;            /* maps it to the member that has chosen the name */
    json_t *key_members;             /* maps it to the answer of snapshot_read_member */
    json_t *index;                   /* maps an id to its index in `capabilities` */
    json_t *texts;                   /* owns the texts */
};

/* How much to read. SNAPSHOT_CAPABILITIES has only the capabilities and the parameters, and
 * SNAPSHOT_WORK adds the leases. */
enum snapshot_extent {
    SNAPSHOT_CAPABILITIES,
    SNAPSHOT_WITHOUT_LEASES,
    SNAPSHOT_WORK,
    SNAPSHOT_ALL
};

/* If an actor's key is available, f + 1 validators confirm the reads. Release the snapshot even
 * after a failure. */
[[nodiscard]] enum apm_err snapshot_read(const struct target *target, const char *space,
                                         enum snapshot_extent extent, struct snapshot *snapshot,
                                         struct command_error *ret_error);
/* Asks which member the key works for, which a partial snapshot would not show otherwise. */
[[nodiscard]] enum apm_err snapshot_read_member(const struct target *target, const struct key *key,
                                                struct snapshot *snapshot,
                                                struct command_error *ret_error);
void snapshot_release(struct snapshot *snapshot);

/* Sorts the capabilities, indexes them, and finds the branches. */
void snapshot_link(struct snapshot *snapshot);

/* These return nullptr if there is no such capability or type. */
const struct snapshot_capability *snapshot_find(const struct snapshot *snapshot, const char *id);
const struct snapshot_type *snapshot_find_type(const struct snapshot *snapshot, const char *prefix);
/* Returns the live branch that gives the key a vote in the policy at this prefix, or else an ended
 * one, or nullptr. The key may be the current one, or the one that T0 granted the branch to. */
const struct snapshot_capability *snapshot_seat(const struct snapshot *snapshot, const char *prefix,
                                                const struct key *key);
/* Returns the member that the key works for, or "". */
const char *snapshot_member(const struct snapshot *snapshot, const struct key *key);
/* Returns "" if the key has no name. */
const char *snapshot_name(const struct snapshot *snapshot, const struct key *key);

/* Returns the current key of the actor that has or had this one. The result is zero for a former
 * key whose successor no longer holds anything. */
struct key snapshot_holder(const struct snapshot *snapshot, const struct key *key);

/* True if the cluster will remember this key through any number of its actor's rotations. */
bool snapshot_is_first_key(const struct snapshot *snapshot, const struct key *key);

static inline struct hash_text key_hex(const struct key *key)
{
    struct hash_text out;

    hex_encode(key->b, sizeof(key->b), out.text);
    return out;
}

#endif
