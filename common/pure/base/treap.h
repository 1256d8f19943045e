/*
 * treap - a balanced search tree in which each node can keep a summary of its subtree.
 *
 * Give the item a struct treap_node with a priority that nobody else can predict, which keeps the
 * depth logarithmic. This module puts nodes in, takes them out, and has the summaries refreshed.
 * Write your own search, which descends through `children` and skips what a summary rules out.
 *
 * Pure. A tree is a pointer to its root, and nullptr is the empty tree.
 */
#ifndef APM2_TREAP_H
#define APM2_TREAP_H

#include <stdint.h>

#include "common/pure/base/owner.h"

struct treap_node {
    struct treap_node *children[2]; /* the earlier nodes, and the later ones */
    uint64_t priority;              /* no child has a higher one */
};

struct treap_rules {
    /* As strcmp: below 0 if the key is before that of the node. */
    int (*compare)(const void *key, const struct treap_node *node);
    /* Computes the node's summary from its own item and from its children's summaries. */
    void (*refresh)(struct treap_node *node);
};

/* The caller has set the priority of `node`, whose key is `key`. If another node has this key, the
 * new one gets its place and its priority, and the old one is returned. Otherwise returns nullptr.
 */
struct treap_node *treap_put(struct treap_node **tree, const void *key, struct treap_node *node,
                             const struct treap_rules *rules);
/* Removes the node with this key and returns it. nullptr: there is none. */
struct treap_node *treap_take(struct treap_node **tree, const void *key,
                              const struct treap_rules *rules);

#endif
