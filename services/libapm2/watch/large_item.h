/*
 * large_item - the one copy of a large item that all subscriptions of an engine share.
 *
 * All functions need the engine's mutex. A holder may read the bytes without it.
 */
#ifndef APM2_LIBAPM2_LARGE_ITEM_H
#define APM2_LIBAPM2_LARGE_ITEM_H

#include "services/libapm2/watch/watch_shared.h"

/* Each subscription copies a smaller item. */
#define LARGE_ITEM_BYTES_MIN (32u * KIB)

struct large_item {
    struct list_link link;
    struct engine_watches *shared;
    uint32_t n_holders;
    size_t size;
    uint8_t bytes[];
};

/* `known` has these bytes, or is nullptr. Returns nullptr if the engine holds too many others. */
struct large_item *large_item_hold(struct engine_watches *shared, struct span bytes,
                                   struct large_item *known);
/* nullptr is fine. */
void large_item_release(struct large_item *item);

#endif
