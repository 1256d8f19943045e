/*
 * prefix_index - the keys below the prefixes that removals search, with their due stamps.
 *
 * The database has no index by stamp, because every write would pay for it. A cache reads a prefix
 * once, as far as it is searched, and notes its own writes here. Further removals of the same
 * target then cost only what they delete.
 */
#ifndef APM2_MERGED_PREFIX_INDEX_H
#define APM2_MERGED_PREFIX_INDEX_H

#include "common/platform/os/hash_table.h"
#include "common/pure/base/list.h"
#include "services/anti-entropy/merged/due_tree.h"

struct indexed_prefix {
    struct hash_link link; /* by the seeded hash of its bytes */
    struct list_link in_all, in_expected;
    struct treap_node *keys; /* a due_tree */
    bool is_complete, was_searched;
    struct entry_key *unread; /* where reading goes on; nullptr: at the prefix */
    uint64_t n_rows_read, used_in_slice;
    size_t size;
    uint8_t bytes[];
};

/* Begins as zeros, with a random `seed`. */
struct prefix_index {
    uint8_t seed[16];
    struct hash_table table;
    struct list all;
    struct list expected; /* new in this slice, the oldest first */
    bool has_new;         /* for the owner to reset */
    uint64_t slice;
};

/* Known, or new and unread. */
struct indexed_prefix *prefix_index_find(struct prefix_index *index, struct span prefix);
/* The prefix in `expected` after that one, or the first after nullptr. nullptr: there is no further
 * one.
 */
struct indexed_prefix *prefix_index_expected(const struct prefix_index *index,
                                             const struct indexed_prefix *after);
/* Returns how many of the key's prefixes are indexed. */
size_t prefix_index_holders(struct prefix_index *index, struct span key,
                            struct indexed_prefix *ret_holders[3]);
/* Forgets the prefixes that are cheap to read again, and those that have long been unused. */
void prefix_index_end_slice(struct prefix_index *index);
void prefix_index_release(struct prefix_index *index);

#endif
