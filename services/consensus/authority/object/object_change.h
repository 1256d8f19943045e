/*
 * object_change - the operations on objects from which events are made.
 *
 * Pure. Nothing here checks a right to a name, or an expected revision. Every change keeps the
 * root, the undo log, the ordered index and the shares in step.
 */
#ifndef APM2_AUTHORITY_OBJECT_CHANGE_H
#define APM2_AUTHORITY_OBJECT_CHANGE_H

#include "services/consensus/authority/object/object.h"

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
/* The same at the wish of the act's signer. */
void object_delete(const struct act *act, uint32_t slot);
/* object_remove with a derived ObjectExpired. */
void object_expire(struct authority *authority, struct derived *derived, uint32_t slot);

/* For a loaded entry, whose other fields are set: stores its texts and its value. */
void object_store(struct authority *authority, uint32_t slot, struct span name, struct span lease,
                  struct span value);

#endif
