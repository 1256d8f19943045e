/*
 * name_order - slots in the order of their names: a weight-balanced search tree.
 *
 * Pure; the memory is the caller's. Several trees may share the nodes. A tree is named by its root,
 * which is SLOT_NONE if it is empty. Its shape is no part of the state. Every operation takes
 * logarithmic time, whatever names are chosen.
 */
#ifndef APM2_AUTHORITY_NAME_ORDER_H
#define APM2_AUTHORITY_NAME_ORDER_H

#include "common/pure/base/slot_index.h"

/* A subtree has at most three quarters of its parent's weight. */
#define NAME_ORDER_DEPTH_MAX 80u

struct name_node {
    uint32_t children[2];
    uint32_t n;            /* slots in its subtree */
    uint32_t offset, size; /* of its name in `bytes`; the caller sets them */
};

struct name_order {
    struct name_node *nodes; /* by slot */
    const uint8_t *bytes;
};

static inline struct span name_order_name(const struct name_order *order, uint32_t slot)
{
    return span_of(order->bytes + order->nodes[slot].offset, order->nodes[slot].size);
}

/* No slot of the tree has its name (MUST). */
void name_order_insert(const struct name_order *order, uint32_t *root, uint32_t slot);
void name_order_remove(const struct name_order *order, uint32_t *root, uint32_t slot);

/* The names from `from` to below `to`. An empty `to` is behind all names. */
struct name_range {
    struct span from, to;
};

bool name_range_has(const struct name_range *range, struct span name);
uint32_t name_order_count(const struct name_order *order, uint32_t root,
                          const struct name_range *range);

/* Valid until the tree changes. */
struct name_cursor {
    const struct name_order *order;
    struct span to;
    uint32_t depth;
    uint32_t path[NAME_ORDER_DEPTH_MAX]; /* slots that are still to come, the next one last */
};

void name_cursor_begin(struct name_cursor *cursor, const struct name_order *order, uint32_t root,
                       const struct name_range *range);
/* SLOT_NONE after the last. */
uint32_t name_cursor_next(struct name_cursor *cursor);

#endif
