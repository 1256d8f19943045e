#include "services/gateway/etcd/hub/etcd_ranges.h"

#include "common/pure/base/must.h"

static const char *end_of(const struct etcd_range *range)
{
    return range->kind == ETCD_RANGE_MANY ? range->to : range->from;
}

/* A single name includes its end, and other ranges do not. */
static bool reaches(const struct etcd_range *range, const char *name)
{
    const int order = strcmp(end_of(range), name);

    return order > 0 || (order == 0 && range->kind == ETCD_RANGE_ONE);
}

static struct etcd_range_node *node_of(const struct treap_node *in_tree)
{
    return OWNER_OF(in_tree, struct etcd_range_node, in_tree);
}

static void refresh(struct treap_node *in_tree)
{
    struct etcd_range_node *node = node_of(in_tree);

    node->last = node->range;
    for (size_t i = 0; i < 2; i++) {
        const struct etcd_range_node *child = node_of(in_tree->children[i]);
        if (child != nullptr && reaches(child->last, end_of(node->last)))
            node->last = child->last;
    }
}

/* A node is its own key. Ties need an order that does not follow the priorities, or equal ranges
 * would form a list. */
static int compare(const void *key, const struct treap_node *in_tree)
{
    const struct etcd_range_node *node = key;
    const int order = strcmp(node->range->from, node_of(in_tree)->range->from);
    const uint64_t a = __builtin_bswap64(node->in_tree.priority),
                   b = __builtin_bswap64(in_tree->priority);

    return order != 0 ? order : (a > b) - (a < b);
}

static const struct treap_rules rules = {compare, refresh};

void etcd_ranges_add(struct etcd_ranges *ranges, struct etcd_range_node *node,
                     const struct etcd_range *range)
{
    static const struct etcd_range empty = {ETCD_RANGE_MANY, "", ""};

    /* This generator has the full period, so no two priorities are equal. */
    ranges->random = ranges->random * UINT64_C(6364136223846793005) + 1;
    *node = (struct etcd_range_node){.range = range->kind == ETCD_RANGE_EMPTY ? &empty : range,
                                     .in_tree.priority = ranges->random};
    (void)treap_put(&ranges->root, node, &node->in_tree, &rules);
}

void etcd_ranges_remove(struct etcd_ranges *ranges, const struct etcd_range_node *node)
{
    MUST(treap_take(&ranges->root, node, &rules) == &node->in_tree);
}

struct etcd_range_node *etcd_ranges_any(const struct etcd_ranges *ranges)
{
    return node_of(ranges->root);
}

/* If a range on the left reaches the name without containing it, it begins behind the name, and so
 * do all on the right. */
struct etcd_range_node *etcd_ranges_find(const struct etcd_ranges *ranges, const char *name)
{
    struct etcd_range_node *node = node_of(ranges->root);

    while (node != nullptr && !etcd_range_has(node->range, name)) {
        struct etcd_range_node *left = node_of(node->in_tree.children[0]);
        node = left != nullptr && reaches(left->last, name) ? left
                                                            : node_of(node->in_tree.children[1]);
    }
    return node;
}
