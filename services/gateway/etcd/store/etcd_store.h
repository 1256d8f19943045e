/*
 * etcd_store - objects in the order of their names, each with its recent versions.
 *
 * No I/O. The log lists all changes above `floor` in the order of their
 * revisions, so the store can be read as of any revision from `floor` on. A pointer into it is
 * valid until the next trim.
 */
#ifndef APM2_ETCD_STORE_H
#define APM2_ETCD_STORE_H

#include "services/gateway/etcd/store/etcd_index.h"
#include "services/gateway/etcd/store/etcd_pool.h"

struct etcd_version {
    struct apm2_object object; /* of a delete, only the name and the revision */
    struct etcd_value *value;  /* nullptr for a delete, and for a put that kept an unknown value */
    struct etcd_version *older;
    struct etcd_key *key;
    uint64_t seen_ms;
    uint32_t n_bytes; /* with its value */
    bool is_delete;
};

/* Zeroed, it is empty. The first three members may be set while it is. */
struct etcd_store {
    struct etcd_pool *pool;
    bool is_past;       /* the pool counts all of it as history */
    size_t prefix_size; /* of the caller's first prefix, in a store of the past */
    struct etcd_index index;
    struct etcd_version **log;
    size_t log_first, log_end, log_capacity;
    uint64_t floor;
    size_t n_bytes;         /* as if it shared no value */
    size_t n_present_bytes; /* the part that trimming would not free */
};

void etcd_store_clear(struct etcd_store *store);
/* An object that exists at `floor`. Its name is new. */
void etcd_store_load(struct etcd_store *store, const struct apm2_object *object);
/* No earlier change has a higher revision. A put whose value is nullptr keeps the one before. The
 * change is ignored if its key was loaded with that revision or a later one. */
void etcd_store_apply(struct etcd_store *store, const struct apm2_object *object, bool is_delete,
                      uint64_t now_ms);
/* Forgets the log's oldest revision, which becomes the floor. The log is not empty. */
void etcd_store_trim(struct etcd_store *store);
/* Raises the floor to the revision, unless it is higher. */
void etcd_store_trim_to(struct etcd_store *store, uint64_t revision);

/* The index in the log of the first change at or above the revision, or `log_end`. */
size_t etcd_store_find_change(const struct etcd_store *store, uint64_t revision);

/* nullptr: it does not exist at the revision. */
const struct apm2_object *etcd_store_get(const struct etcd_store *store, const char *name,
                                         uint64_t revision);

struct etcd_store_walk {
    const struct etcd_key *at, *end;
    uint64_t revision;
};

/* The objects from `from` to below `to`, which does not sort before it. */
struct etcd_store_walk etcd_store_walk(const struct etcd_store *store, const char *from,
                                       const char *to, uint64_t revision);
const struct apm2_object *etcd_store_next(struct etcd_store_walk *walk);

/* How many objects such a walk would give. The revision is not below the floor. */
size_t etcd_store_count(const struct etcd_store *store, const char *from, const char *to,
                        uint64_t revision);

/* ---- history from before the floor ----
 *
 * `past` is a second store of the same pool, which began empty at an earlier floor, and has got all
 * changes from there to the first store's floor. A key of it has a gap if its first change replaced
 * a version that is not known. */

/* Sets `has_gap` of all keys, and returns how many have one. */
size_t etcd_store_mark_gaps(struct etcd_store *past);
/* `earlier` has each key's last version in a span of revisions. The spans are given from the floor
 * of `past` backwards. */
void etcd_store_fill_gaps(struct etcd_store *past, const struct etcd_store *earlier);
/* Lowers the floor as far as the remaining gaps allow, and clears `past`. */
void etcd_store_prepend(struct etcd_store *store, struct etcd_store *past);

#endif
