/*
 * approval_policy - a registered type, seen as a policy: which of its steps ask, vote, use and
 * withdraw, and how a request is named.
 *
 * No I/O. The name of a request is its prefix, 8 hex digits of salt, a dash, and 40 hex digits of a
 * hash over the salt, the requester and the content. Nobody can put another request under a name
 * that an approver has seen, even after the first one is gone.
 */
#ifndef APM2_LIBAPM2_APPROVAL_POLICY_H
#define APM2_LIBAPM2_APPROVAL_POLICY_H

#include "common/pure/schema/definition.h"

#define APPROVAL_SALT_DIGITS 8u
#define APPROVAL_HASH_DIGITS 40u
#define APPROVAL_NAME_DIGITS (APPROVAL_SALT_DIGITS + 1u + APPROVAL_HASH_DIGITS)

/* Numbers of steps and states; a step that the type lacks is DEFINITION_UNKNOWN. */
struct approval_policy {
    uint32_t request, vote, use, withdraw;
    uint32_t pending, approved;
};

/* False: no step creates an object on which approvers then vote. */
bool approval_policy_of(const struct definition *definition, struct approval_policy *ret_policy);

/* What an approver is shown, in one hash. */
struct hash approval_digest(const struct key *requester, struct span value);

/* The part of a name that follows the prefix. `seed` gives the salt. */
void approval_name(const struct hash *digest, struct span seed,
                   char ret_name[APPROVAL_NAME_DIGITS + 1]);
/* Does the whole name end with such a part for this digest? */
bool approval_name_is_bound(const char *name, const struct hash *digest);

#endif
