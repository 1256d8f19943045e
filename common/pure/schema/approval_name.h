/*
 * approval_name - how a request for an approval is named.
 *
 * Pure. The name of a request is its prefix, 8 hex digits of salt, a dash, and 40 hex digits of a
 * hash over the salt, the requester and the content. Nobody can put another request under a name
 * that an approver has seen, even after the first one is gone.
 */
#ifndef APM2_APPROVAL_NAME_H
#define APM2_APPROVAL_NAME_H

#include "common/pure/base/ids.h"

#define APPROVAL_SALT_DIGITS 8u
#define APPROVAL_HASH_DIGITS 40u
#define APPROVAL_NAME_DIGITS (APPROVAL_SALT_DIGITS + 1u + APPROVAL_HASH_DIGITS)

/* What an approver is shown, in one hash. */
struct hash approval_digest(const struct key *requester, struct span value);

/* The part of a name that follows the prefix. `seed` gives the salt. */
void approval_name(const struct hash *digest, struct span seed,
                   char ret_name[APPROVAL_NAME_DIGITS + 1]);
/* Does the whole name end with such a part for any digest, or for this one? */
bool approval_name_has_form(struct span name);
bool approval_name_is_bound(struct span name, const struct hash *digest);

#endif
