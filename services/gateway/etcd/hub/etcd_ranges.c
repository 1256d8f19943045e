#include "services/gateway/etcd/hub/etcd_ranges.h"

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

static struct etcd_range_node *update(struct etcd_range_node *node)
{
    node->last = node->range;
    if (node->left != NULL && reaches(node->left->last, end_of(node->last)))
        node->last = node->left->last;
    if (node->right != NULL && reaches(node->right->last, end_of(node->last)))
        node->last = node->right->last;
    return node;
}

/* Ties need an order that does not follow the priorities, or equal ranges would form a list. */
static bool is_before(const struct etcd_range_node *a, const struct etcd_range_node *b)
{
    const int order = strcmp(a->range->from, b->range->from);

    return order != 0 ? order < 0 : __builtin_bswap64(a->priority) < __builtin_bswap64(b->priority);
}

static struct etcd_range_node *insert(struct etcd_range_node *tree, struct etcd_range_node *node)
{
    if (tree == NULL)
        return update(node);
    const bool goes_left = is_before(node, tree);
    struct etcd_range_node **side = goes_left ? &tree->left : &tree->right;
    struct etcd_range_node *child = *side = insert(*side, node);

    if (child->priority < tree->priority)
        return update(tree);
    struct etcd_range_node **inner = goes_left ? &child->right : &child->left;
    *side = *inner;
    *inner = update(tree);
    return update(child);
}

void etcd_ranges_add(struct etcd_ranges *ranges, struct etcd_range_node *node,
                     const struct etcd_range *range)
{
    static const struct etcd_range empty = {ETCD_RANGE_MANY, "", ""};

    /* This generator has the full period, so no two priorities are equal. */
    ranges->random = ranges->random * UINT64_C(6364136223846793005) + 1;
    *node = (struct etcd_range_node){.range = range->kind == ETCD_RANGE_EMPTY ? &empty : range,
                                     .priority = ranges->random};
    ranges->root = insert(ranges->root, node);
}

static struct etcd_range_node *join(struct etcd_range_node *low, struct etcd_range_node *high)
{
    if (low == NULL || high == NULL)
        return low != NULL ? low : high;
    if (low->priority > high->priority) {
        low->right = join(low->right, high);
        return update(low);
    }
    high->left = join(low, high->left);
    return update(high);
}

static struct etcd_range_node *without(struct etcd_range_node *tree,
                                       const struct etcd_range_node *node)
{
    if (tree == node)
        return join(tree->left, tree->right);
    struct etcd_range_node **side = is_before(node, tree) ? &tree->left : &tree->right;

    *side = without(*side, node);
    return update(tree);
}

void etcd_ranges_remove(struct etcd_ranges *ranges, const struct etcd_range_node *node)
{
    ranges->root = without(ranges->root, node);
}

/* If a range on the left reaches the name without containing it, it begins behind the name, and so
 * do all on the right. */
struct etcd_range_node *etcd_ranges_find(const struct etcd_ranges *ranges, const char *name)
{
    struct etcd_range_node *node = ranges->root;

    while (node != NULL && !etcd_range_has(node->range, name))
        node = node->left != NULL && reaches(node->left->last, name) ? node->left : node->right;
    return node;
}
