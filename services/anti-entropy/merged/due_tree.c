#include "services/anti-entropy/merged/due_tree.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"

/* NOLINTBEGIN(misc-no-recursion): the depth is logarithmic */

struct due_tree {
    struct due_tree *children[2];
    uint64_t stamp, lowest_stamp, priority;
    size_t key_size;
    uint8_t key[];
};

static struct span key_of(const struct due_tree *node)
{
    return span_of(node->key, node->key_size);
}

static void refresh(struct due_tree *node)
{
    node->lowest_stamp = node->stamp;
    for (size_t i = 0; i < 2; i++)
        if (node->children[i] != NULL && node->children[i]->lowest_stamp < node->lowest_stamp)
            node->lowest_stamp = node->children[i]->lowest_stamp;
}

void due_tree_set(struct due_tree **tree, struct span key, uint64_t stamp, uint64_t priority)
{
    if (*tree == NULL) {
        *tree = mem_resize(NULL, sizeof(**tree) + key.size);
        **tree = (struct due_tree){{NULL, NULL}, stamp, stamp, priority, key.size};
        memcpy((*tree)->key, key.data, key.size);
        return;
    }
    struct due_tree *node = *tree;
    const int order = entry_key_cmp(key, key_of(node));
    const bool side = order > 0;
    if (order == 0)
        node->stamp = stamp;
    else
        due_tree_set(&node->children[side], key, stamp, priority);
    struct due_tree *child = node->children[side];
    if (child != NULL && child->priority > node->priority) {
        node->children[side] = child->children[!side];
        child->children[!side] = node;
        refresh(node);
        *tree = child;
    }
    refresh(*tree);
}

static struct due_tree *join(struct due_tree *low, struct due_tree *high)
{
    if (low == NULL || high == NULL)
        return low != NULL ? low : high;
    struct due_tree *top = low->priority > high->priority ? low : high;
    if (top == low)
        low->children[1] = join(low->children[1], high);
    else
        high->children[0] = join(low, high->children[0]);
    refresh(top);
    return top;
}

void due_tree_remove(struct due_tree **tree, struct span key)
{
    struct due_tree *node = *tree;

    if (node == NULL)
        return;
    const int order = entry_key_cmp(key, key_of(node));
    if (order == 0) {
        *tree = join(node->children[0], node->children[1]);
        free(node);
        return;
    }
    due_tree_remove(&node->children[order > 0], key);
    refresh(node);
}

struct span due_tree_next(const struct due_tree *tree, struct span after, uint64_t stamp)
{
    for (; tree != NULL && tree->lowest_stamp <= stamp; tree = tree->children[1]) {
        if (entry_key_cmp(key_of(tree), after) <= 0)
            continue;
        const struct span lower = due_tree_next(tree->children[0], after, stamp);
        if (lower.size > 0)
            return lower;
        if (tree->stamp <= stamp)
            return key_of(tree);
    }
    return span_of(NULL, 0);
}

void due_tree_destroy(struct due_tree **tree)
{
    if (*tree == NULL)
        return;
    due_tree_destroy(&(*tree)->children[0]);
    due_tree_destroy(&(*tree)->children[1]);
    free(*tree);
    *tree = NULL;
}

/* NOLINTEND(misc-no-recursion) */
