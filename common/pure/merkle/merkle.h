/*
 * merkle - RFC 9162 trees over BLAKE2b-256.
 *
 * Pure: callers own all memory. Leaf = H(0x00, data), node = H(0x01, left, right)
 * (RFC 9162 2.1.1); the empty tree is H().
 */
#ifndef APM2_MERKLE_H
#define APM2_MERKLE_H

#include "common/pure/base/ids.h"

/* The right edge of a tree of `n` leaves: roots of its perfect subtrees, one per
 * bit of n. Appends in amortised two hashes. */
struct merkle_frontier {
    uint64_t n;
    struct hash edge[64]; /* edge[i] is meaningful where bit i of n is set */
};

struct hash merkle_leaf(struct span data);
struct hash merkle_node(const struct hash *left, const struct hash *right);

void merkle_frontier_init(struct merkle_frontier *frontier);
void merkle_frontier_append(struct merkle_frontier *frontier, const struct hash *leaf);
struct hash merkle_frontier_root(const struct merkle_frontier *frontier);

/* Root over n leaves' data (payload_root). */
struct hash merkle_root_of_hashes(const struct hash *data, size_t n);

/* Where a leaf stands in a tree, and the hashes beside its way to the root. */
struct merkle_path {
    uint64_t index; /* of the leaf */
    uint64_t n;     /* leaves of the tree */
    uint32_t n_hashes;
    struct hash hashes[64]; /* lowest first */
};

/* Inclusion path of leaf `index` of `n` leaf hashes, and its check (RFC 9162 2.1.3). */
void merkle_path(const struct hash *leaves, size_t n, size_t index, struct merkle_path *ret_path);
bool merkle_path_verify(const struct hash *leaf, const struct merkle_path *path,
                        const struct hash *root);

#endif
