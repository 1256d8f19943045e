/*
 * policy_text - a policy and its pending changes, for people.
 */
#ifndef APM2_POLICY_TEXT_H
#define APM2_POLICY_TEXT_H

#include <jansson.h>

/* As policy_json or APM2_APPROVAL_POLICIES gives it. */
void policy_print(const json_t *policy);
/* One element of its "pending". */
void policy_print_change(const json_t *policy, const json_t *change);

/* How many groups these voters belong to. Without groups, each voter counts. */
size_t policy_count_groups(const json_t *voters);

/* The key that votes for this voter now, in hex. */
const char *policy_current_key(const json_t *voter);

#endif
