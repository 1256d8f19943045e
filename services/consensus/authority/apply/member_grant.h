/*
 * member_grant - which keys may get a member's capabilities, by a grant or by MemberAssigned.
 *
 * Pure. member.h gives the reasons for these rules.
 */
#ifndef APM2_AUTHORITY_MEMBER_GRANT_H
#define APM2_AUTHORITY_MEMBER_GRANT_H

#include "services/consensus/authority/capability/capability_tree.h"

/* Checks a grant below `plan->parent`, and sets `plan->member` for a child of a joint root. */
enum outcome member_judge_grant(const struct act *act, struct capability_plan *plan);

/* The key that gets a capability if the act names `key`. T0 signs its acts days before they run, so
 * for T0 this is the key that speaks for `key` by then. */
const struct key *member_named_key(const struct act *act, const struct key *key);

/* The handler of MemberAssigned. It changes nothing unless it returns APPLIED. */
enum outcome namespace_assign_member(const struct act *act);

#endif
