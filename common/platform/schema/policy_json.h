/*
 * policy_json - a type with approvers as a policy, and the names of keys.
 */
#ifndef APM2_POLICY_JSON_H
#define APM2_POLICY_JSON_H

#include <jansson.h>

#include "common/platform/schema/schema_row.h"
#include "common/pure/schema/definition.h"

/* How long a request waits for its approvers. */
uint64_t policy_expiry_ms(const struct definition *definition);

/* The name of the approver's group as a new reference, or nullptr without groups. */
json_t *policy_group_json(const struct definition *definition, uint32_t approver);

/* Both return a new reference. */
json_t *policy_json(const char *prefix, const struct schema_row *row,
                    const struct definition *definition);
/* From an answer to the question `key_names`, which may be nullptr: an object of names by key.
 * Its member "members" has, also by key, the members that have chosen names. */
json_t *policy_names_of(const json_t *answer);
/* Sets `field` to the key's name, and FIELD_member to the member that has chosen it. Returns the
 * borrowed name, or nullptr if the key has none. `key` may be nullptr. */
json_t *policy_name_set(json_t *object, const char *field, const json_t *names, const char *key);

#endif
