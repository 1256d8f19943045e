/*
 * watch_shared - what the watches of one engine share.
 */
#ifndef APM2_WATCH_SHARED_H
#define APM2_WATCH_SHARED_H

#include "services/libapm2/engine/engine.h"

struct engine_watches {
    struct list channels;
    uint64_t last_stream_id;
    size_t unread_bytes; /* in all subscriptions */
    struct list large_items;
    size_t large_bytes; /* of those, each counted once */
    uint32_t n;
    uint32_t n_listing;
    struct list unlisted; /* of task_link: watches that wait for their turn to list */
};

struct engine_watches *watches_of(struct engine *engine);

#endif
