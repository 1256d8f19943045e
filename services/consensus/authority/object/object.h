/*
 * object - finds named values in their table.
 *
 * Pure. There is one object per (namespace, name). object_change.h changes them.
 */
#ifndef APM2_AUTHORITY_OBJECT_H
#define APM2_AUTHORITY_OBJECT_H

#include "common/pure/object/object_fact.h"
#include "services/consensus/authority/lookup/capability.h"

struct hash object_key(const struct authority *authority, uint32_t space, struct span name);
uint32_t object_find(const struct authority *authority, uint32_t space, struct span name);
bool object_exists_below(const struct authority *authority, uint32_t space, struct span prefix);

static inline struct span object_name(const struct authority *authority, uint32_t slot)
{
    return name_order_name(&authority->objects.order, slot);
}

/* The resource of its lease; empty: it has none. */
static inline struct span object_lease(const struct authority *authority, uint32_t slot)
{
    const struct span name = object_name(authority, slot);

    return span_of(name.data + name.size, authority->objects.all[slot].lease_size);
}

/* The value is borrowed from the state or from `buffer`, and omitted if that is nullptr. */
struct object_fact object_fact_at(const struct authority *authority, uint32_t slot,
                                  uint8_t buffer[OBJECT_VALUE_MAX]);

/* A put or a delete. */
struct object_plan {
    struct span name;
    struct hash key; /* object_key */
    uint32_t slot;   /* SLOT_NONE: there is no such object. A put sets it. */
    bool is_delete;
    bool keeps_value; /* of an object that exists */
    struct span value;
    uint32_t lease; /* its slot; SLOT_NONE: none */
    /* One of the capabilities that cover it pays. nullptr: the object exists, and keeps its payers.
     */
    const struct capability_need *need;
};

/* With `key` and `slot` looked up, and without a lease. */
struct object_plan object_plan_of(const struct authority *authority, uint32_t space,
                                  struct span name);

#endif
