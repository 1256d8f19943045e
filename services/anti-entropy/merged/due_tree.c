#include "services/anti-entropy/merged/due_tree.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"

struct due_key {
    struct treap_node node;
    uint64_t stamp, lowest_stamp;
    size_t key_size;
    uint8_t key[];
};

static struct due_key *due_of(const struct treap_node *node)
{
    return OWNER_OF(node, struct due_key, node);
}

static struct span key_of(const struct treap_node *node)
{
    return span_of(due_of(node)->key, due_of(node)->key_size);
}

static int compare(const void *key, const struct treap_node *node)
{
    return entry_key_cmp(*(const struct span *)key, key_of(node));
}

static void refresh(struct treap_node *node)
{
    struct due_key *due = due_of(node);

    due->lowest_stamp = due->stamp;
    for (size_t i = 0; i < 2; i++)
        if (node->children[i] != nullptr &&
            due_of(node->children[i])->lowest_stamp < due->lowest_stamp)
            due->lowest_stamp = due_of(node->children[i])->lowest_stamp;
}

static const struct treap_rules rules = {compare, refresh};

void due_tree_set(struct treap_node **tree, struct span key, uint64_t stamp, uint64_t priority)
{
    struct due_key *due = mem_resize(nullptr, sizeof(*due) + key.size);

    *due = (struct due_key){.node.priority = priority, .stamp = stamp, .key_size = key.size};
    memcpy(due->key, key.data, key.size);
    free(due_of(treap_put(tree, &key, &due->node, &rules)));
}

void due_tree_remove(struct treap_node **tree, struct span key)
{
    free(due_of(treap_take(tree, &key, &rules)));
}

struct span due_tree_next(const struct treap_node *tree, struct span after, uint64_t stamp)
{
    for (; tree != nullptr && due_of(tree)->lowest_stamp <= stamp; tree = tree->children[1]) {
        if (entry_key_cmp(key_of(tree), after) <= 0)
            continue;
        const struct span lower = due_tree_next(tree->children[0], after, stamp);
        if (lower.size > 0)
            return lower;
        if (due_of(tree)->stamp <= stamp)
            return key_of(tree);
    }
    return span_of(nullptr, 0);
}

void due_tree_destroy(struct treap_node **tree)
{
    if (*tree == nullptr)
        return;
    due_tree_destroy(&(*tree)->children[0]);
    due_tree_destroy(&(*tree)->children[1]);
    free(due_of(*tree));
    *tree = nullptr;
}
