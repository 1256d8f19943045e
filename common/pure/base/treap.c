#include "common/pure/base/treap.h"

struct treap_node *treap_put(struct treap_node **tree, const void *key, struct treap_node *node,
                             const struct treap_rules *rules)
{
    struct treap_node *top = *tree;
    const int order = top != nullptr ? rules->compare(key, top) : 0;

    if (order == 0) {
        *node = top != nullptr ? *top : (struct treap_node){.priority = node->priority};
        *tree = node;
        rules->refresh(node);
        return top;
    }
    const bool side = order > 0;
    struct treap_node *replaced = treap_put(&top->children[side], key, node, rules);
    struct treap_node *child = top->children[side];
    if (child->priority > top->priority) {
        top->children[side] = child->children[!side];
        child->children[!side] = top;
        rules->refresh(top);
        *tree = child;
    }
    rules->refresh(*tree);
    return replaced;
}

/* All nodes of `low` are before those of `high`. */
static struct treap_node *join(struct treap_node *low, struct treap_node *high,
                               const struct treap_rules *rules)
{
    if (low == nullptr || high == nullptr)
        return low != nullptr ? low : high;
    struct treap_node *top = low->priority > high->priority ? low : high;
    if (top == low)
        low->children[1] = join(low->children[1], high, rules);
    else
        high->children[0] = join(low, high->children[0], rules);
    rules->refresh(top);
    return top;
}

struct treap_node *treap_take(struct treap_node **tree, const void *key,
                              const struct treap_rules *rules)
{
    struct treap_node *top = *tree;

    if (top == nullptr)
        return nullptr;
    const int order = rules->compare(key, top);
    if (order == 0) {
        *tree = join(top->children[0], top->children[1], rules);
        return top;
    }
    struct treap_node *taken = treap_take(&top->children[order > 0], key, rules);
    rules->refresh(top);
    return taken;
}
