/*
 * member_part - the room for types and names that is reserved for each member with a quota.
 *
 * Pure; private to the authority. No quota names these two tables of a namespace. So half of each
 * is divided into equal parts, one for each member that has a promise (promise.h). A member may
 * always use its part, and no other member can take what is left of it.
 */
#ifndef APM2_AUTHORITY_MEMBER_PART_H
#define APM2_AUTHORITY_MEMBER_PART_H

#include "services/consensus/authority/state/state.h"

/* With more members, each part of both tables is empty. */
#define MEMBER_PARTS_MAX (KEY_NAMES_MAX / 2)

/* A hash table by name. It borrows the names from the state. */
struct member_parts {
    uint32_t n, each;
    struct member_part {
        const struct joint_name *member; /* nullptr: the entry is free */
        uint32_t n_used;
    } all[2 * MEMBER_PARTS_MAX];
};

/* Divides a table that has room for `size`. Nothing is used yet. */
void member_parts_divide(const struct authority *authority, uint32_t space, uint32_t size,
                         struct member_parts *ret_parts);
/* The name may be empty, or that of a member without a part. */
void member_parts_use(struct member_parts *parts, const struct joint_name *member, uint32_t n);

/* What is left of the member's own part, and of the parts of all others. */
struct member_room {
    uint32_t n_own, n_of_others;
};

struct member_room member_parts_left(const struct member_parts *parts,
                                     const struct joint_name *member);

#endif
