/*
 * move_snapshot - the keys and leases on one side of a move, which is an etcd or a caller.
 *
 * On both sides a key has the name of the object that stands for it, so the two can be compared.
 */
#ifndef APM2_MOVE_SNAPSHOT_H
#define APM2_MOVE_SNAPSHOT_H

#include "common/pure/base/hash.h"
#include "services/cli/ops/etcd/move_spool.h"
#include "services/libapm2/apm2_objects.h"

/* Why a key cannot be copied. */
enum move_flaw {
    MOVE_NO_FLAW,
    MOVE_LONG_NAME,     /* `name` is only its beginning */
    MOVE_LARGE_VALUE,   /* the value is not kept */
    MOVE_FOREIGN_LEASE, /* it ends with a lease that was not granted through etcd's API */
    MOVE_SAME_KEY,      /* another object stands for the same key */
    MOVE_FLAWS
};

struct move_key {
    char *name;
    struct spooled_value value;
    struct hash digest; /* of the value */
    uint64_t created, modified;
    int64_t lease; /* 0: none */
    enum move_flaw flaw;
};

struct move_lease {
    int64_t id, ttl_s;
    bool is_shared;                 /* it also has keys outside the prefixes */
    uint8_t grant[APM2_HASH_BYTES]; /* of the copy that an import has made; zero: none yet */
};

/* An unfinished move leaves its mark in the target, and writes it again with each step. */
struct move_mark {
    uint64_t modified;  /* 0: there is none */
    struct hash digest; /* of its value, which tells the move's source and prefixes */
};

/* How much of each key is read: no value, the value's size and digest, or all. */
enum move_depth { MOVE_NAMES, MOVE_DIGESTS, MOVE_VALUES };

/* With only `depth` set, it is empty. */
struct move_snapshot {
    enum move_depth depth;
    uint64_t revision;       /* of the latest page */
    uint64_t first_revision; /* of the first page; only etcd's snapshot has it */
    uint64_t n_bytes, n_cells;
    struct move_key *keys; /* by name, once it is complete */
    size_t n_keys, keys_capacity;
    struct move_lease *leases; /* by id, once they are sorted */
    size_t n_leases, leases_capacity;
    struct move_mark mark;
    struct move_spool spool;
};

/* Sets the name, the value and the digest of `facts`, and adds the key. `prefix` is the caller's.
 */
void move_snapshot_add_key(struct move_snapshot *snapshot, struct move_key facts,
                           const char *prefix, const struct span pair[2]);
void move_snapshot_add_lease(struct move_snapshot *snapshot, struct move_lease lease);
void move_snapshot_sort_leases(struct move_snapshot *snapshot);
/* Sorts everything, and drops the keys whose leases are missing, because those have just run out.
 */
void move_snapshot_complete(struct move_snapshot *snapshot, const char *prefix);
/* Afterwards it is empty. */
void move_snapshot_release(struct move_snapshot *snapshot);

/* Of sorted leases. nullptr: there is none with this id. */
struct move_lease *move_snapshot_lease(const struct move_snapshot *snapshot, int64_t id);

/* The name of a key that a client has changed between the two. nullptr: only leases have run out.
 * `after` must have each lease of `before` that still exists. */
const char *move_snapshot_find_change(const struct move_snapshot *before,
                                      const struct move_snapshot *after);

#endif
