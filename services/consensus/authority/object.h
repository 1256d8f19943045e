/*
 * object - named values: their table, and the operations from which events are made.
 *
 * Pure; private to this directory. One object per (namespace, name). Nothing here checks a right to
 * a name, or an expected revision. Every change keeps the root, the undo log, the ordered index and
 * the shares in step.
 */
#ifndef APM2_AUTHORITY_OBJECT_H
#define APM2_AUTHORITY_OBJECT_H

#include "common/pure/object/object_fact.h"
#include "services/consensus/authority/capability.h"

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

/* The value is borrowed from the state or from `buffer`, and omitted if that is NULL. */
struct object_fact object_fact_at(const struct authority *authority, uint32_t slot,
                                  uint8_t buffer[OBJECT_VALUE_MAX]);

/* ---- leases ---- */

/* The lease on which the act's signer may put an object: one that it may release. A zero id means
 * the lease that is held now. LEASE_LOST, LEASE_NOT_HOLDER or APPLIED. */
enum outcome object_find_lease(const struct act *act, struct span resource, const struct hash *id,
                               uint32_t *ret_lease);
/* False: the object is on a live lease that the act's signer may not release. */
bool object_is_open_to(const struct act *act, uint32_t slot);

/* ---- changes ---- */

/* A put or a delete. */
struct object_plan {
    struct span name;
    struct hash key; /* object_key */
    uint32_t slot;   /* SLOT_NONE: there is no such object. A put sets it. */
    bool is_delete;
    bool keeps_value; /* of an object that exists */
    struct span value;
    uint32_t lease; /* its slot; SLOT_NONE: none */
    /* One of the capabilities that cover it pays. NULL: the object exists, and keeps its payers. */
    const struct capability_need *need;
};

/* With `key` and `slot` looked up, and without a lease. */
struct object_plan object_plan_of(const struct authority *authority, uint32_t space,
                                  struct span name);

/* Carries out up to OBJECT_WRITES_MAX plans for different names, with the revision of the act's
 * record. If there is no room for all, nothing changes: STATE_FULL, OBJECT_SHARE_FULL or
 * OBJECT_LEASE_FULL. No record is derived. */
enum outcome object_apply(const struct act *act, struct object_plan *plans, uint32_t n);
/* Returns what object_apply would, and changes nothing. */
enum outcome object_check_room(struct authority *authority, struct object_plan *plans, uint32_t n);
/* Takes the object out of the counts of the room and of its lease, or puts it back. Only
 * object_check_room may run in between. */
void object_set_counted(struct authority *authority, uint32_t slot, bool is_counted);

/* Gives the object a new revision with the same value and payers. */
void object_touch(struct authority *authority, uint32_t slot, uint64_t revision, bool leaves_lease);
void object_remove(struct authority *authority, uint32_t slot);
/* The same with a derived ObjectExpired. */
void object_expire(struct authority *authority, struct derived *derived, uint32_t slot);

/* For a loaded entry, whose other fields are set: stores its texts and its value. */
void object_store(struct authority *authority, uint32_t slot, struct span name, struct span lease,
                  struct span value);

#endif
