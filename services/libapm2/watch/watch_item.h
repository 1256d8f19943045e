/*
 * watch_item - what a program gets from its watch, with the JSON for it.
 *
 * Each function replaces the item. None needs the engine's mutex.
 */
#ifndef APM2_LIBAPM2_WATCH_ITEM_H
#define APM2_LIBAPM2_WATCH_ITEM_H

#include "common/platform/os/buf.h"
#include "common/pure/event/event.h"
#include "common/pure/stream/stream_cursor.h"
#include "services/libapm2/watch/holders.h"
#include "services/libapm2/watch/stream_item.h"

struct watch_item {
    /* The caller sets these three. */
    const char *space;
    bool is_confirmed;
    bool is_bare; /* see apm2_watch_make_bare */
    struct stream_cursor_text cursor;

    struct apm2_item shown;     /* borrows from this struct */
    struct apm2_object *object; /* of a change */
    char resource[OBJECT_NAME_MAX + 1];
    char holder[EVENT_HOLDER_MAX + 1];
    struct buf json;
};

void watch_item_of_holder(struct watch_item *item, const struct holder *holder);
void watch_item_of_free(struct watch_item *item, const char *resource);
void watch_item_of_listed(struct watch_item *item, const char *prefix, size_t n_holders);
/* The bytes are a stream_change or a stream_record (MUST). `offset`: of their era. */
void watch_item_of_change(struct watch_item *item, struct span bytes, uint64_t offset);
void watch_item_of_record(struct watch_item *item, struct span bytes);
/* Borrows the object. */
void watch_item_of_object(struct watch_item *item, const struct apm2_object *object);
/* After the present objects below a prefix, or instead of a single one. */
void watch_item_of_objects_end(struct watch_item *item, const struct apm2_objects *objects,
                               const char *name, bool is_prefix);
void watch_item_of_object_change(struct watch_item *item, const struct stream_item *of, uint32_t i);
void watch_item_of_end(struct watch_item *item);

void watch_item_release(struct watch_item *item);

#endif
