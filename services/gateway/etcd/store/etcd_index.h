/*
 * etcd_index - the names of a store in their order, as a skip list.
 *
 * No I/O. Each link counts the live keys that it passes, so counting a range costs two searches.
 * Every page of a list has to tell that count. A deleted key stays while it has history.
 */
#ifndef APM2_ETCD_INDEX_H
#define APM2_ETCD_INDEX_H

#include <stddef.h>
#include <stdint.h>

#define ETCD_INDEX_LEVELS 12u

struct etcd_link {
    struct etcd_key *next;
    size_t n_live; /* from the link's own key up to, and without, `next` */
};

struct etcd_key {
    struct etcd_version *newest; /* the store's, as is `has_gap` */
    const char *name;
    uint32_t size;
    uint8_t n_levels;
    bool has_gap;
    struct etcd_link links[]; /* the name follows */
};

/* Zeroed, it is empty. */
struct etcd_index {
    struct etcd_link heads[ETCD_INDEX_LEVELS];
    size_t n_keys, n_live;
    uint64_t random; /* seed it, so that clients cannot choose the levels */
};

/* The first key that does not sort before the name, or nullptr. */
struct etcd_key *etcd_index_seek(const struct etcd_index *index, const char *name);
struct etcd_key *etcd_index_find(const struct etcd_index *index, const char *name);
/* How many live keys sort before the name. */
size_t etcd_index_rank(const struct etcd_index *index, const char *name);

/* Adds the key if it is new, and sets whether it is live. */
struct etcd_key *etcd_index_set(struct etcd_index *index, const char *name, bool is_live);
/* Frees a key that is not live. */
void etcd_index_remove(struct etcd_index *index, struct etcd_key *key);
void etcd_index_clear(struct etcd_index *index);

static inline struct etcd_key *etcd_index_first(const struct etcd_index *index)
{
    return index->heads[0].next;
}

static inline struct etcd_key *etcd_key_next(const struct etcd_key *key)
{
    return key->links[0].next;
}

#endif
