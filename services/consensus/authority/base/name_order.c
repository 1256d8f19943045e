#include "services/consensus/authority/base/name_order.h"

#include "common/pure/base/must.h"
#include "common/pure/object/object_edit.h"

/* With weights of size + 1, these two keep the tree balanced after every insertion and removal. */
constexpr unsigned HEAVY_RATIO = 3;
constexpr unsigned DOUBLE_ROTATION_RATIO = 2;

enum { BEFORE, AFTER };

/* The links from the root down to a node. */
struct path {
    uint32_t n;
    uint32_t *links[NAME_ORDER_DEPTH_MAX];
};

static uint32_t weight_of(const struct name_node *nodes, uint32_t slot)
{
    return slot == SLOT_NONE ? 1 : nodes[slot].n + 1;
}

static void recount(struct name_node *nodes, uint32_t slot)
{
    nodes[slot].n = weight_of(nodes, nodes[slot].children[BEFORE]) +
                    weight_of(nodes, nodes[slot].children[AFTER]) - 1;
}

/* The child on that side takes its parent's place. */
static void rotate(struct name_node *nodes, uint32_t *link, bool side)
{
    uint32_t parent = *link, child = nodes[parent].children[side];

    nodes[parent].children[side] = nodes[child].children[!side];
    nodes[child].children[!side] = parent;
    recount(nodes, parent);
    recount(nodes, child);
    *link = child;
}

static void balance(struct name_node *nodes, uint32_t *link)
{
    struct name_node *node = &nodes[*link];
    uint32_t before = weight_of(nodes, node->children[BEFORE]);
    uint32_t after = weight_of(nodes, node->children[AFTER]);

    node->n = before + after - 1;
    if (before <= HEAVY_RATIO * after && after <= HEAVY_RATIO * before)
        return;
    bool side = after > before;
    const struct name_node *heavy = &nodes[node->children[side]];
    if (weight_of(nodes, heavy->children[!side]) >=
        DOUBLE_ROTATION_RATIO * weight_of(nodes, heavy->children[side]))
        rotate(nodes, &node->children[side], !side);
    rotate(nodes, link, side);
}

static void balance_upwards(struct name_node *nodes, struct path *path)
{
    while (path->n > 0)
        balance(nodes, path->links[--path->n]);
}

static uint32_t *step(struct name_node *nodes, struct path *path, uint32_t *link, bool side)
{
    MUST(path->n < NAME_ORDER_DEPTH_MAX);
    path->links[path->n++] = link;
    return &nodes[*link].children[side];
}

/* The link that leads to the slot, or would. */
static uint32_t *descend(const struct name_order *order, struct path *path, uint32_t *link,
                         uint32_t slot)
{
    const struct span name = name_order_name(order, slot);

    path->n = 0;
    while (*link != SLOT_NONE && *link != slot) {
        int side = span_cmp(name, name_order_name(order, *link));
        MUST(side != 0);
        link = step(order->nodes, path, link, side > 0);
    }
    return link;
}

void name_order_insert(const struct name_order *order, uint32_t *root, uint32_t slot)
{
    struct name_node *node = &order->nodes[slot];
    UNCLEARED struct path path;

    node->children[BEFORE] = node->children[AFTER] = SLOT_NONE;
    node->n = 1;
    *descend(order, &path, root, slot) = slot;
    balance_upwards(order->nodes, &path);
}

/* Takes the first slot out of a tree that is not empty. */
static uint32_t take_first(struct name_node *nodes, uint32_t *link)
{
    UNCLEARED struct path path;

    path.n = 0;
    while (nodes[*link].children[BEFORE] != SLOT_NONE)
        link = step(nodes, &path, link, BEFORE);
    uint32_t first = *link;
    *link = nodes[first].children[AFTER];
    balance_upwards(nodes, &path);
    return first;
}

void name_order_remove(const struct name_order *order, uint32_t *root, uint32_t slot)
{
    struct name_node *nodes = order->nodes, *node = &nodes[slot];
    UNCLEARED struct path path;
    uint32_t *link = descend(order, &path, root, slot);

    MUST(*link == slot);
    if (node->children[AFTER] == SLOT_NONE) {
        *link = node->children[BEFORE];
    } else {
        *link = take_first(nodes, &node->children[AFTER]);
        memcpy(nodes[*link].children, node->children, sizeof(node->children));
        balance(nodes, link);
    }
    balance_upwards(nodes, &path);
}

bool name_range_has(const struct name_range *range, struct span name)
{
    return span_cmp(name, range->from) >= 0 &&
           (range->to.size == 0 || span_cmp(name, range->to) < 0);
}

static uint32_t count_before(const struct name_order *order, uint32_t slot, struct span name)
{
    uint32_t n = 0;

    while (slot != SLOT_NONE) {
        bool is_before = span_cmp(name_order_name(order, slot), name) < 0;
        if (is_before)
            n += weight_of(order->nodes, order->nodes[slot].children[BEFORE]);
        slot = order->nodes[slot].children[is_before];
    }
    return n;
}

uint32_t name_order_count(const struct name_order *order, uint32_t root,
                          const struct name_range *range)
{
    uint32_t first = count_before(order, root, range->from);
    uint32_t end = range->to.size > 0 ? count_before(order, root, range->to)
                                      : weight_of(order->nodes, root) - 1;

    return end > first ? end - first : 0;
}

/* Notes the way to the subtree's first name that is not before `from`. */
static void seek(struct name_cursor *cursor, uint32_t slot, struct span from)
{
    const struct name_order *order = cursor->order;

    while (slot != SLOT_NONE) {
        bool is_before = from.size > 0 && span_cmp(name_order_name(order, slot), from) < 0;
        MUST(cursor->depth < NAME_ORDER_DEPTH_MAX);
        if (!is_before)
            cursor->path[cursor->depth++] = slot;
        slot = order->nodes[slot].children[is_before];
    }
}

void name_cursor_begin(struct name_cursor *cursor, const struct name_order *order, uint32_t root,
                       const struct name_range *range)
{
    cursor->order = order;
    cursor->to = range->to;
    cursor->depth = 0;
    seek(cursor, root, range->from);
}

uint32_t name_cursor_next(struct name_cursor *cursor)
{
    if (cursor->depth == 0)
        return SLOT_NONE;

    uint32_t slot = cursor->path[cursor->depth - 1];
    if (cursor->to.size > 0 && span_cmp(name_order_name(cursor->order, slot), cursor->to) >= 0)
        return SLOT_NONE;
    cursor->depth--;
    seek(cursor, cursor->order->nodes[slot].children[AFTER], span_of(nullptr, 0));
    return slot;
}
