/*
 * space_set - sets of namespaces, named by their marks, and the sets of the joint ones.
 *
 * Pure. The merge cannot read the ledger, so each anchor's cut says which namespaces are joint, and
 * its signers compare that with their own ledgers.
 */
#ifndef APM2_OBSERVE_SPACE_SET_H
#define APM2_OBSERVE_SPACE_SET_H

#include "common/pure/base/ids.h"

#define SPACE_SET_MAX 64u

/* Zeros are the empty set. The marks keep the order in which they were added. */
struct space_set {
    size_t size;
    uint8_t marks[SPACE_SET_MAX * sizeof(uint64_t)];
};

static inline struct span space_set_span(const struct space_set *set)
{
    return span_of(set->marks, set->size);
}

struct space_set space_set_of(struct span marks);
bool space_set_has(const struct space_set *set, struct span name);
/* A full set stays as it is. Only a recovery could lead to more namespaces than fit. */
void space_set_add(struct space_set *set, struct span name);
/* Returns true if the set has grown. */
bool space_set_unite(struct space_set *set, struct span marks);

/* What a ledger says. A namespace that was `founded` as a joint one has never had a root key. */
struct joint_spaces {
    struct space_set all, founded;
};

bool joint_spaces_eq(const struct joint_spaces *a, const struct joint_spaces *b);
/* May this node write to the id without a key in a joint namespace? */
bool joint_id_is_of_node(struct span id, struct span node);

#define JOINT_KEYLESS_FORMAT                                                                       \
    "this namespace is joint, so without a key this node may write only below node/%s/: give "     \
    "--key with the right observe/put"

#endif
