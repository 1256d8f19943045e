/*
 * space_set - a set of namespaces, each stored as the hash64 of its name.
 *
 * Pure. Such sets say which namespaces are joint. The merge cannot read that from the ledger, so
 * each anchor's cut carries the sets, and the validators compare them with their own ledgers before
 * they sign.
 */
#ifndef APM2_OBSERVE_SPACE_SET_H
#define APM2_OBSERVE_SPACE_SET_H

#include "common/pure/base/ids.h"

#define SPACE_SET_MAX 64u

/* A zeroed set is empty. The elements keep the order in which they were added. */
struct space_set {
    size_t size;
    uint8_t hashes[SPACE_SET_MAX * sizeof(uint64_t)];
};

static inline struct span space_set_span(const struct space_set *set)
{
    return span_of(set->hashes, set->size);
}

struct space_set space_set_of(struct span hashes);
bool space_set_has(const struct space_set *set, struct span name);
/* Does nothing if the set is full. The ledger limits the joint namespaces, so only a disaster
 * recovery could lead to more than fit. */
void space_set_add(struct space_set *set, struct span name);
/* Adds a list of hash64, and returns true if the set has grown. */
bool space_set_unite(struct space_set *set, struct span hashes);

/* The joint namespaces in a ledger. The `founded` ones have been joint from the start. */
struct joint_spaces {
    struct space_set all, founded;
};

bool joint_spaces_eq(const struct joint_spaces *a, const struct joint_spaces *b);
/* True if the id begins with "node/", the node's name and "/". In a joint namespace, a node may
 * write only such ids without a signing key. */
bool joint_id_is_of_node(struct span id, struct span node);

#define JOINT_KEYLESS_FORMAT                                                                       \
    "this namespace is joint, so without a key this node may write only below node/%s/: give "     \
    "--key with the right observe/put"

#endif
