/*
 * due_tree - an ordered set of keys, each with a stamp, that finds the next key whose stamp is at
 * most a given one in logarithmic time.
 *
 * It is a treap in which each node knows the lowest stamp below it. nullptr is the empty tree.
 */
#ifndef APM2_MERGED_DUE_TREE_H
#define APM2_MERGED_DUE_TREE_H

#include "common/pure/base/treap.h"
#include "common/pure/observe/entry.h"

/* `priority` balances the tree: a number that the key's author cannot predict. */
void due_tree_set(struct treap_node **tree, struct span key, uint64_t stamp, uint64_t priority);
void due_tree_remove(struct treap_node **tree, struct span key);
/* Empty if there is none. Valid until that key is set or removed. */
struct span due_tree_next(const struct treap_node *tree, struct span after, uint64_t stamp);
void due_tree_destroy(struct treap_node **tree);

#endif
