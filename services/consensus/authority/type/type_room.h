/*
 * type_room - whether a namespace has room for a version, and which old versions give way to it.
 *
 * Pure; private to the authority. A tenant is a member of a joint namespace, or else a root's child
 * with all below it. It may use as much room as it leaves free, so the owner always has some. A
 * member with a quota also has a part of its own (member_part.h).
 *
 * From RULES_ENDLESS_VERSIONS on, only the versions in force count. The others fill the rest of the
 * shelf and are dropped when a new one needs their place, so none of them can make a registration
 * fail. That includes a version under which objects have votes: an approver could otherwise use up
 * the room of a policy's owner, and so could decisions that are kept for good.
 */
#ifndef APM2_AUTHORITY_TYPE_ROOM_H
#define APM2_AUTHORITY_TYPE_ROOM_H

#include "services/consensus/authority/type/type.h"

/* `present` is the version in force at the plan's prefix, or nullptr. */
bool type_room_allows(const struct authority *authority, const struct type_plan *plan,
                      const struct type_version *present);

/* Drops versions until the shelf is within its limits. */
void type_room_restore(struct authority *authority, uint32_t space);

/* What counts against TYPE_VERSIONS_MAX and TYPE_BYTES_MAX. */
struct type_load {
    uint32_t n_versions, n_bytes;
};

/* For the tenant that is nearest to each limit. Its own versions count twice. */
struct type_load type_room_highest_load(const struct authority *authority, uint32_t space);

#endif
