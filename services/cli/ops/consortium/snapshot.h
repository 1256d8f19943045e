/*
 * snapshot - the current state of a namespace, as far as a plan needs it.
 *
 * A command fills it with snapshot_read, and passes it to a plan, a forecast or the export. Only
 * the snapshot_read functions ask the cluster. All strings live as long as the snapshot.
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
    const char *id, *parent; /* `parent` is an id; "": none */
    uint64_t depth;          /* 0: a root; 1: a branch; more: delegated */
    struct terms terms;
    struct key subject;  /* the key that holds it now */
    bool is_live;        /* false: it has ended, but the cluster still lists it */
    uint64_t expires_ms; /* 0: never */
    /* The unreleased leases that are charged to it or its descendants, and its live descendants. */
    uint64_t n_leases, n_below;
    const char *member; /* "": none */
    /* The key to which T0 granted this branch, which differs from `subject` after a rotation. It is
     * zero if T0 did not grant or assign the capability. */
    struct key approved_key;
    const struct snapshot_capability *branch; /* itself or an ancestor; nullptr: none known */
};

struct snapshot_lease {
    const char *resource, *holder; /* here `holder` is the lease's label, not a key */
    /* The capability that it is charged to; nullptr if that is not in the snapshot, as when it was
     * granted after the capabilities were read. */
    const struct snapshot_capability *payer;
    struct hash id, session; /* `session` is the id of the lease that it is attached to, or zero */
    struct key issuer;
    uint64_t ttl_ms; /* of its last grant or renewal, or of its session's */
};

struct snapshot_type {
    const char *prefix;
    struct definition *definition; /* the version in force */
    bool is_of_t0;                 /* T0 registered this version */
};

struct snapshot_object {
    const char *name;
    const char *member;         /* the one that its creator worked for; "": none, or not known */
    const char *payer;          /* the member that it is charged to; "": none, or not read */
    struct key creator;         /* zero: it has no type */
    uint64_t created, revision; /* the revisions of its creation and of its last change */
    bool has_lease;
    bool awaits_creator; /* a step that only its creator may take starts from its current state */
};

struct snapshot_rotation {
    struct key from, to;
};

struct snapshot {
    const char *space;
    /* is_confirmed: several validators agreed on every answer, so it is not just one node's
     * word. */
    bool is_joint, is_confirmed;
    bool reads_by_prefix; /* a key can read only below the prefixes of its capabilities */
    bool is_partial;      /* the reading key cannot see other members' private names and workers */
    uint64_t n_root_changes; /* counts T0's changes; a proposal is valid only for one count */
    uint64_t rules, block_cost_max; /* the version of the rules; the cost that fits into a block */
    uint64_t n_free_slots;          /* how many more capabilities the whole cluster can hold */
    struct snapshot_limit {
        uint64_t value, n_used; /* the cluster's limit, and how much of it is in use */
        /* What the quotas of all joint namespaces reserve, and how much of that is not in use. */
        uint64_t n_promised, n_unused;
    } limits[LIMITS];
    struct electors electors; /* the cluster's validators and T0 keys */
    json_t *voids;            /* the proposals that T0 has voided (void_list.h); `texts` owns it */
    size_t n_capabilities, n_leases, n_types, n_rotations;
    struct snapshot_capability *capabilities; /* sorted by depth, and then by id */
    size_t n_branches;
    struct snapshot_capability *branches; /* a part of `capabilities` */
    struct snapshot_lease *leases;
    struct snapshot_type *types;
    struct snapshot_rotation *rotations; /* those that the cluster remembers */
    size_t n_names_in_use;               /* how many named keys hold a live capability here */
    size_t n_objects;
    struct snapshot_object *objects; /* only those that snapshot_read_objects was asked for */
    json_t *names;                   /* maps a key in hex to its name */
    json_t *name_members;            /* maps a key in hex to the member that named it */
    json_t *key_members;             /* maps a key in hex to snapshot_read_member's answer */
    json_t *index;                   /* maps an id to its index in `capabilities` */
    json_t *texts;                   /* owns the strings */
};

/* How much to read. SNAPSHOT_CAPABILITIES has the capabilities, the parameters and the electors.
 * SNAPSHOT_WITHOUT_LEASES adds key names, rotations and types, while SNAPSHOT_WORK adds only the
 * leases. SNAPSHOT_ALL has all of these. Objects are read separately (snapshot_objects.h). */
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
/* Asks the cluster which member the key works for, and stores the answer for snapshot_member. A
 * partial snapshot needs this, because it lacks the other members' workers. */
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

/* Follows the rotations of `key`, and returns its actor's current key. A key without a known
 * rotation is returned as it is. The result is zero if only an ended branch shows that the key was
 * replaced, because the current key is then unknown. */
struct key snapshot_holder(const struct snapshot *snapshot, const struct key *key);

/* True if `key` is the key from which its actor first rotated. The cluster remembers that key
 * through any number of rotations, but only the last seven of the other former keys. */
bool snapshot_is_first_key(const struct snapshot *snapshot, const struct key *key);

static inline struct hash_text key_hex(const struct key *key)
{
    struct hash_text out;

    hex_encode(key->b, sizeof(key->b), out.text);
    return out;
}

#endif
