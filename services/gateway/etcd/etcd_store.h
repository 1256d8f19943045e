/*
 * etcd_store - objects in the order of their names, each with its recent versions.
 *
 * No I/O. The names are a skip list. The log lists all changes above `floor` in the order of their
 * revisions, so the store can be read as of any revision from `floor` on. A pointer into it is
 * valid until the next trim.
 */
#ifndef APM2_ETCD_STORE_H
#define APM2_ETCD_STORE_H

#include "services/libapm2/apm2_objects.h"

#define ETCD_STORE_LEVELS 12u

struct etcd_version {
    struct apm2_object object; /* of a delete, only the name and the revision */
    bool is_delete;
    struct etcd_version *older;
    struct etcd_key *key;
    uint64_t seen_ms;
    size_t n_bytes;
};

/* Zeroed, it is empty. */
struct etcd_store {
    struct etcd_key *heads[ETCD_STORE_LEVELS];
    size_t n_keys;
    struct etcd_version **log;
    size_t log_first, log_end, log_capacity;
    uint64_t floor;
    size_t n_bytes;
    size_t n_history_bytes; /* the part that trimming would free */
    uint64_t random;        /* seed it, so that clients cannot choose the levels */
};

void etcd_store_clear(struct etcd_store *store);
/* An object that exists at `floor`. Its name is new. */
void etcd_store_load(struct etcd_store *store, const struct apm2_object *object);
/* No earlier change has a higher revision. A put whose value is NULL keeps the one before. */
void etcd_store_apply(struct etcd_store *store, const struct apm2_object *object, bool is_delete,
                      uint64_t now_ms);
/* Forgets the log's oldest revision, which becomes the floor. The log is not empty. */
void etcd_store_trim(struct etcd_store *store);

/* The index in the log of the first change at or above the revision, or `log_end`. */
size_t etcd_store_find_change(const struct etcd_store *store, uint64_t revision);

/* NULL: it does not exist at the revision. */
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

#endif
