#include "services/libapm2/watch/large_item.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"

#define HELD_BYTES_MAX (128u * MIB)
/* Readers of items up to this size may stay behind for as long as they ask. */
#define ALWAYS_HELD_BYTES (128u * KIB)

/* By content, because a subscription that was full gets the item from a later page. */
static struct large_item *find(const struct engine_watches *shared, struct span bytes)
{
    for (struct list_link *link = shared->large_items.last; link != nullptr;
         link = link->previous) {
        struct large_item *item = OWNER_OF(link, struct large_item, link);
        if (span_eq(span_of(item->bytes, item->size), bytes))
            return item;
    }
    return nullptr;
}

struct large_item *large_item_hold(struct engine_watches *shared, struct span bytes,
                                   struct large_item *known)
{
    struct large_item *item = known != nullptr ? known : find(shared, bytes);

    if (item == nullptr) {
        if (bytes.size > ALWAYS_HELD_BYTES && shared->large_bytes + bytes.size > HELD_BYTES_MAX)
            return nullptr;
        item = mem_resize(nullptr, sizeof(*item) + bytes.size);
        *item = (struct large_item){.shared = shared, .size = bytes.size};
        memcpy(item->bytes, bytes.data, bytes.size);
        shared->large_bytes += bytes.size;
        list_append(&shared->large_items, &item->link);
    }
    item->n_holders++;
    return item;
}

void large_item_release(struct large_item *item)
{
    if (item == nullptr || --item->n_holders > 0)
        return;
    item->shared->large_bytes -= item->size;
    list_remove(&item->link);
    free(item);
}
