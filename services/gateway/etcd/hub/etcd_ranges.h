/*
 * etcd_ranges - a set of ranges that finds one which contains a name, in logarithmic time.
 *
 * It is an interval tree: a treap that is ordered by the ranges' beginnings, in which each node
 * knows the range of its subtree that ends last. The nodes are members of their owners. No I/O.
 */
#ifndef APM2_GATEWAY_ETCD_RANGES_H
#define APM2_GATEWAY_ETCD_RANGES_H

#include "common/pure/base/treap.h"
#include "common/pure/etcd/etcd_name.h"

struct etcd_range_node {
    struct treap_node in_tree;
    const struct etcd_range *range, *last;
};

/* Zeroed, it is empty. */
struct etcd_ranges {
    struct treap_node *root;
    uint64_t random; /* seed it, so that clients cannot choose the tree's shape */
};

/* The range is borrowed until the node is removed. */
void etcd_ranges_add(struct etcd_ranges *ranges, struct etcd_range_node *node,
                     const struct etcd_range *range);
void etcd_ranges_remove(struct etcd_ranges *ranges, const struct etcd_range_node *node);
/* nullptr: the set is empty. */
struct etcd_range_node *etcd_ranges_any(const struct etcd_ranges *ranges);
/* nullptr: no range contains the name. */
struct etcd_range_node *etcd_ranges_find(const struct etcd_ranges *ranges, const char *name);

#endif
